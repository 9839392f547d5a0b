// The blocks on the home page: their rate, and one page of them. That is the newest page, live, unless the reader has turned to older ones.
import { get } from "./api.js";
import { element, make, text } from "./dom.js";
import { isFinal } from "./final.js";
import { rates, rateText } from "./flow.js";
import { StillList } from "./stillList.js";
import { addressLink, ago, blockLink, duration, paymentLink, sealerLink, secondsSince } from "./values.js";

/**
 * @typedef {{ height: number, hash: string, time: string, sealer?: string, confirmations?: { final?: boolean },
 *   payments?: import("./latest.js").Payment[] }} Block
 */

const PageSize = 12, MaxPayments = 2;

/** @type {Block[]} */
let newest = [];

let isLive = true;

const body = /** @type {HTMLElement} */ (element("blocks")), list = new StillList(body, rowOf, () => isLive && rates.blocks > 1);
const [older, back] = ["older", "newest"].map(id => /** @type {HTMLButtonElement} */ (element(id)));

older.onclick = async () => {
  const lowest = Number(body.querySelector("tr:last-child")?.getAttribute("data-height"));
  try {
    if (lowest > 0) turnTo((await get(`blocks?before=${lowest}&limit=${PageSize}`)).blocks);
  } catch (failure) {
    console.warn(failure);   // the button remains, for another attempt
  }
};
back.onclick = () => turnTo(newest);

/** @param {Block[]} blocks The newest blocks, which arrive live. */
export function showBlocks(blocks) {
  newest = blocks;
  /** @type {HTMLElement} */ (element("chain")).dataset.sealed = String(blocks.some(block => block.sealer));
  if (!isLive) return;
  list.offer(blocks);
  older.disabled = !blocks.at(-1)?.height;
}

/** Timestamps have whole seconds, so only the node can measure the rate of fast blocks. */
export function showBlockRate() {
  const mined = newest.filter(block => block.height > 0), oldest = mined.at(-1);   // the genesis block can be much older
  text("block-rate", rates.blocks >= 1 ? `${rateText(rates.blocks)} a second`
    : oldest && mined.length > 1 ? `every ${duration(Math.max(1, Math.round(secondsSince(oldest.time) / mined.length)))}`
    : "–");
}

/** @param {Block[]} blocks */
function turnTo(blocks) {
  isLive = blocks === newest;
  list.show(blocks);
  [older.disabled, back.disabled] = [!blocks.at(-1)?.height, isLive];
}

/** @param {Block} block */
function rowOf(block) {
  return make("tr", { "data-hash": block.hash, "data-height": block.height },
    make("th", { scope: "row" }, blockLink(block.height)),
    make("td", { className: "age" }, ago(block.time)),
    make("td", { className: block.payments ? "paid" : "paid note" }, block.payments ? paymentsOf(block) : "none"),
    make("td", { className: "sealed sealer" }, block.sealer && sealerLink(block.sealer)),
    make("td", { className: `sealed confirmed ${isFinal(block) ? "final" : "note"}` },
      block.confirmations && (isFinal(block) ? "final" : "not final")));
}

/**
 * The node sends only the first payments of a block, and a transaction can have many, so their number is unknown.
 * @param {Block} block
 */
function paymentsOf({ height, payments = [] }) {
  const shown = payments.slice(0, MaxPayments);
  return [
    ...shown.map(({ txid, amount, to }) => make("span", { className: "payment" }, paymentLink(txid, amount), " to ", addressLink(to))),
    payments.length > shown.length && blockLink(height, "and more"),
  ];
}
