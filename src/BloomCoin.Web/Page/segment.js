// /segment/{number or latest}: the 2000 heights that one ChainSegment grain serves, its silo, and its blocks.
import { get } from "./api.js";
import { element, make, patch, replace } from "./dom.js";
import { columns, facts, title } from "./facts.js";
import { isFinal } from "./final.js";
import { keepCurrent } from "./refresh.js";
import { StillList } from "./stillList.js";
import { parameter } from "./url.js";
import { ago, blockLink, number, sealerLink, short } from "./values.js";

/**
 * @typedef {{ number: number, first: number, last: number, blocks: number, silo?: string }} Segment
 * @typedef {import("./blocks.js").Block & { transactions: number }} Block
 */

const Heights = 2000, PageSize = 25, Pause = 3000;

const heading = make("div"), summary = make("section"), map = make("ol", { className: "heights" });
const listed = make("h2"), rows = make("tbody");

/** @param {string} name */
export async function show(name) {
  const isLatest = name.toLowerCase() === "latest", from = parameter("from");
  if (!isLatest && !/^\d{1,9}$/.test(name)) throw Object.assign(new Error(`${name} is not the number of a segment.`), { status: 400 });
  replace(element("page"), [
    heading,
    make("div", { className: "columns segment" }, summary,
      make("section", null, make("h2", null, "Its heights"),
        make("p", { className: "note" }, `Each square stands for ${PageSize} heights. Choose one to list its blocks.`), map)),
    make("section", null, make("div", { className: "heading" }, listed, make("span", { className: "note renewal" })),
      make("table", { id: "segment-blocks" }, columns(["height", "age", "transactions", "hash", "sealer", "state"]), rows)),
  ]);
  const list = new StillList(rows, rowOf, () => false);
  await keepCurrent(async () => {
    const newest = Math.floor((await get("tip")).height / Heights);

    /** @type {Segment} */
    const segment = await get(`segments/${isLatest ? newest : name}`);
    const end = segment.first + segment.blocks, chosen = /^\d+$/.test(from ?? "") ? Number(from) : NaN;
    const start = chosen >= segment.first && chosen < end ? chosen : Math.max(segment.first, end - PageSize);
    const before = Math.min(end, start + PageSize), { blocks } = await get(`blocks?before=${before}&limit=${before - start}`);
    showSegment(segment, newest, start, before);
    listed.textContent = before - start === 1 ? `Block ${number(start)}` : `Blocks ${number(start)} to ${number(before - 1)}`;
    list.offer(blocks);
  }, Pause);
}

/**
 * @param {Segment} segment
 * @param {number} newest The number of the tip's segment.
 * @param {number} start The lowest height that is listed.
 * @param {number} before The height after the highest one.
 */
function showSegment({ number: own, first, last, blocks, silo }, newest, start, before) {
  patch(heading, [title(`Segment ${number(own)}`, make("nav", { "aria-label": "Neighbours" },
    own > 0 && make("a", { rel: "prev", href: `segment/${own - 1}` }, "← Previous"),
    own < newest && make("a", { rel: "next", href: `segment/${own + 1}` }, "Next →")))]);
  patch(summary, [
    make("p", { className: blocks === Heights ? "state final" : "state open" }, blocks === Heights ? "Full." : "Still growing."),
    facts([
      ["Heights", `${number(first)} to ${number(last)}`],
      ["Blocks", `${number(blocks)} of ${number(Heights)}`],
      ["Silo", make("span", { id: "silo" }, silo ?? "unknown"),
        "Its ChainSegment grain runs here, and serves these headers and blocks to peers that catch up."],
    ]),
  ]);
  patch(map, Array.from({ length: Heights / PageSize }, (_, i) => {
    const low = first + i * PageSize, label = `Heights ${number(low)} to ${number(low + PageSize - 1)}`;
    return low >= first + blocks ? make("li", { "aria-hidden": "true" }) : make("li", null, make("a", {
      href: `segment/${own}?from=${low}`, title: label, "aria-label": label,
      "aria-current": low < before && low + PageSize > start ? "true" : undefined,
    }));
  }));
}

/** @param {Block} block */
function rowOf(block) {
  return make("tr", null,
    make("th", { scope: "row" }, blockLink(block.height)), make("td", null, ago(block.time)), make("td", null, number(block.transactions)),
    make("td", { className: "hash" }, short(block.hash)), make("td", null, block.sealer ? sealerLink(block.sealer) : "–"),
    make("td", { className: isFinal(block) ? "final" : "note" }, !block.confirmations ? "–" : isFinal(block) ? "final" : "not final"));
}
