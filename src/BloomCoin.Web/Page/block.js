// /block/{height or hash}: one block, the bloom that sealed it, and its transactions.
import { get } from "./api.js";
import { bloomOf } from "./certificate.js";
import { Circle } from "./circle.js";
import { element, make, replace } from "./dom.js";
import { facts, title } from "./facts.js";
import { isFinal } from "./final.js";
import { List } from "./list.js";
import { on } from "./live.js";
import { transactionCard } from "./transactions.js";
import { addressLink, ago, duration, number } from "./values.js";

const PageSize = 25, MostSides = 5, SegmentHeights = 2000;

export async function show(name) {
  // In the API, that path is the export of all blocks.
  if (/^raw$/i.test(name)) throw Object.assign(new Error(`${name} is neither a height nor a block hash.`), { status: 400 });
  const [block, tip] = await Promise.all([get(`blocks/${name}?limit=${PageSize}`), get("tip")]);
  const { header } = block, isBest = header.branch === "best";
  const next = make("a", { rel: "next", hidden: !isBest || header.height >= tip.height, href: `block/${header.height + 1}` }, "Next →");
  const state = make("p", { className: "state" }), list = make("div"), more = make("button", { type: "button", className: "more" }, "Show more");
  replace(element("page"), [
    title(`Block ${number(header.height)}`, make("nav", { "aria-label": "Neighbours" },
      header.height > 0 && make("a", { rel: "prev", href: `block/${isBest ? header.height - 1 : header.previous}` }, "← Previous"), next)),
    make("div", { className: "columns" },
      make("section", null, state, summary(block)),
      make("section", { className: "seal" }, make("h2", null, "The bloom that sealed it"),
        make("p", { className: "note" }, "63 oscillators of the miner, caught at the moment when they swung together."),
        make("canvas", { id: "bloomed", role: "img", "aria-label": `Oscillators with a coherence of ${header.order_parameter.toFixed(2)}` }),
        make("p", { className: "reading" }, make("span", null, "coherence ", make("b", null, header.order_parameter.toFixed(3)))))),
    make("section", null, make("h2", null, block.transaction_count === 1 ? "1 transaction" : `${number(block.transaction_count)} transactions`),
      header.height > 0 && make("p", { className: "note" }, "The first one pays the miner of the block."), list, more),
  ]);

  new List(list, more, "transactions", "txid", transaction => transactionCard(transaction, MostSides)).update(block);
  showState(state, block);
  on("blocks", async ([{ height }]) => {   // also when a block becomes final without a new one
    if (block.header.branch !== "best" || !isFinal(block)) Object.assign(block, await get(`blocks/${header.hash}?limit=1`));
    next.hidden = block.header.branch !== "best" || header.height >= height;
    showState(state, block);
  });
  new Circle(element("bloomed")).show(await bloomOf(header.hash, block.bytes), "bloom");
}

function showState(shown, block) {
  const isBest = block.header.branch === "best";
  shown.className = `state ${isBest && isFinal(block) ? "final" : "open"}`;
  shown.textContent = !isBest ? "This block lost against another one of the same height. Its payments do not count here."
    : !block.confirmations ? "Part of the chain."
    : isFinal(block) ? "Final." : "Not final yet.";
}

const summary = ({ header, sealer, interval, certificate, bytes, work }) => [
  facts([
    ["Sealer", sealer && addressLink(sealer), "The key that added the block and got its reward."],
    ["Time", make("span", null, ago(header.time), `, at ${header.time.replace("T", " ").replace("Z", " UTC")}`)],
    ["Interval", interval === undefined ? undefined : duration(interval), "Time since the previous block."],
    ["Hash", make("span", { className: "hash whole" }, header.hash), "Identifies the block and all before it."],
  ]),
  make("details", { open: matchMedia("(min-width: 62rem)").matches }, make("summary", null, "All fields"), facts([
    ["Previous block", header.height === 0 ? undefined : make("a", { href: `block/${header.previous}`, className: "hash whole" }, header.previous)],
    ["Merkle root", make("span", { className: "hash whole" }, header.merkle_root), "Covers all transactions."],
    ["Bloom", `rounds ${number(certificate.bloom_start)} to ${number(certificate.bloom_end)}, least coherence ${certificate.least_r.toFixed(3)} of ${certificate.threshold.toFixed(3)} needed`],
    ["Grains", make("span", null, make("a", { href: `height/${header.height}` }, "Phases of this height"), " · ",
      make("a", { href: `segment/${Math.floor(header.height / SegmentHeights)}` }, "Its segment"))],
    ["Mean phase", `${header.mean_phase.toFixed(3)} rad`],
    ["Difficulty", header.difficulty],
    ["Nonce", String(header.nonce)],
    ["Work", work],
    ["Size", `${number(bytes)} bytes`],
  ])),
];
