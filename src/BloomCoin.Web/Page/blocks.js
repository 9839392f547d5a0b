// The list of blocks on the home page.
import { element, make } from "./dom.js";
import { isFinal } from "./final.js";
import { List } from "./list.js";
import { addressLink, ago, blockLink, duration, paymentLink } from "./values.js";

const PageSize = 25, MaxPayments = 2;

const list = new List(element("blocks"), element("older"), "blocks", "hash", row);

// Takes the newest blocks, which arrive live.
export function showBlocks(blocks) {
  element("chain").dataset.sealed = blocks.some(block => block.sealer);
  const lowest = blocks.at(-1).height;
  list.update({ blocks, next: lowest > 0 ? `blocks?before=${lowest}&limit=${PageSize}` : undefined });
}

function row(block) {
  return make("tr", { "data-hash": block.hash },
    make("th", { scope: "row" }, blockLink(block.height)),
    make("td", { className: "age" }, ago(block.time)),
    make("td", { className: "interval" }, block.interval === undefined ? "" : duration(block.interval)),
    make("td", { className: block.payments ? "paid" : "paid note" }, block.payments ? paymentsOf(block) : "none"),
    make("td", { className: "sealed sealer" }, block.sealer && addressLink(block.sealer)),
    make("td", { className: "sealed confirmed" }, confirmationsOf(block)));
}

// The node sends only the first payments of a block, and a transaction can have many, so their number is unknown.
function paymentsOf({ height, payments }) {
  const shown = payments.slice(0, MaxPayments);
  return [
    ...shown.map(payment => make("span", { className: "payment" }, paymentLink(payment.txid, payment.amount), " to ", addressLink(payment.to))),
    payments.length > shown.length && blockLink(height, "and more"),
  ];
}

function confirmationsOf(block) {
  if (!block.confirmations) return undefined;
  return isFinal(block) ? make("span", { className: "final" }, "final") : make("span", { className: "note" }, "not final");
}
