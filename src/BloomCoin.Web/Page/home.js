// The page / : the node's payments, its oscillators, its cluster and its blocks, live.
import { get } from "./api.js";
import { showBlockRate, showBlocks } from "./blocks.js";
import { bloomOf } from "./certificate.js";
import { Chart } from "./chart.js";
import { Circle, orderOf } from "./circle.js";
import { showMerge, showSilos } from "./cluster.js";
import { element, make, replace, text } from "./dom.js";
import { rates, showBars, showFlow } from "./flow.js";
import { showPayments } from "./latest.js";
import { on } from "./live.js";
import { duration, number, percent, secondsSince } from "./values.js";
import { showVitals } from "./vitals.js";

const Merge = "merge", Settling = 3000, BloomShown = 1200, MaxNetworks = 5, MaxContributions = 6;

// In milliseconds: the least time between two states while blocks are fast, and between two blooms that the page asks the node for.
const FastPause = 900, BloomPause = 2000;

let circle, chart, state, chosen, thresholds, merge = { contributors: 0, contributions: [] }, newest, hasMerge = false;
let shownAt = 0, mergeAt = 0, bloomAt = 0, bloomUntil = 0;

const isWithin = (time, milliseconds) => Math.abs(Date.now() - time) < milliseconds;   // also after the clock was set back

export function show() {
  element("home").prepend(make("h1", { className: "unseen" }, "Live view"));
  circle = new Circle(element("circle"));
  chart = new Chart(element("chart"));
  on("hello", greeting => {
    thresholds = greeting;
    text("critical", greeting.critical_coherence.toFixed(3));
    return showCoherence();
  });
  on("state", showState);
  on("blocks", showBlocks);
  on("blocks", showBloom);
  on("payments", showPayments);
  on("peers", showNetworks);
  on("cluster", showPeers);
  on("cluster", showSilos);
  on("vitals", showFlow);
  on("vitals", showVitals);
  setInterval(() => { if (state) showAge(); }, 1000);
  setInterval(showBars, 1000);
}

// Fills the chart with what the node remembers.
async function showCoherence() {
  const askedAt = Date.now();
  const { critical, samples } = await get("coherence");
  chart.start(critical, samples, askedAt);
  showWhetherMining();
}

function showAge() {
  const age = secondsSince(state.tip_time);
  text("age", age < 2 ? "just now" : `${duration(age)} ago`);   // timestamps have whole seconds
  showBlockRate();
}

function showState(next) {
  if (rates.blocks > 1 && isWithin(shownAt, FastPause)) return;
  [state, shownAt] = [next, Date.now()];
  text("height", number(state.height));
  showAge();
  chart.add(state.coherence ?? state.miners[0]?.facts.coherence, state.working_height);
  element("block-lines").hidden = !chart.hasBlockLines;
  showOscillators();
  showWhetherMining();
  showContributions();
  showSync(state.sync);
}

// Without oscillators, as on a node that only follows the main network, their sections give way to the sync and the blocks.
function showWhetherMining() {
  if (state) element("home").dataset.mining = state.phases.length > 0 || chart.hasSamples;
}

// Shows the bloom that has sealed a new block. It lasts less than a tenth of a second, and the updates of the miner would seldom contain it.
async function showBloom([block]) {
  const isNew = newest !== undefined && newest !== block.hash;
  newest = block.hash;
  if (!isNew || element("home").dataset.mining !== "true" || rates.blocks > 1 || isWithin(bloomAt, BloomPause)) return;
  bloomAt = Date.now();
  const phases = await bloomOf(block.hash, block.bytes);
  if (phases.length === 0) return;
  bloomUntil = Date.now() + BloomShown;
  showCircle(phases, `The bloom that sealed block ${number(block.height)}.`);
}

function showCircle(phases, words) {
  const { r } = orderOf(phases), tone = r >= thresholds.critical_coherence ? "bloom" : r >= thresholds.eager_coherence ? "near" : "point";
  circle.show(phases, tone);
  text("r", phases.length > 0 ? r.toFixed(2) : "–");
  element("bloom").style.visibility = tone === "bloom" ? "visible" : "hidden";
  text("doing", words);
  element("circle").setAttribute("aria-label", `${phases.length} oscillators on the unit circle, coherence ${r.toFixed(2)}`);
}

function showOscillators() {
  const all = state.miners.map(miner => ({ name: miner.facts.name, phases: miner.phases, miner: miner.facts }));
  hasMerge ||= state.coherence !== undefined;   // its button stays while a new block has no merge yet
  if (hasMerge) all.push({ name: Merge, phases: state.coherence === undefined ? [] : state.phases });
  const shown = all.find(source => source.name === chosen) ?? all[0];
  showSources(all.map(source => source.name), shown?.name);
  if (Date.now() < bloomUntil) return;
  showCircle(shown?.phases ?? [], !shown?.phases.length ? "No phases for the next block yet." : shown.miner
    ? `${shown.name} has added ${number(shown.miner.blocks)}. Block ${number(shown.miner.height)} `
      + (shown.miner.waits_for ? `waits for ${shown.miner.waits_for}.` : "is being sealed.")
    : `The merge of ${state.contributors} contributors for block ${number(state.working_height)}.`);
}

function showSources(names, shown) {
  const group = element("sources");
  if (group.dataset.names === names.join() && group.dataset.shown === shown) return;
  group.dataset.names = names.join();
  group.dataset.shown = shown;
  replace(group, names.map(name => make("button",
    { type: "button", "aria-pressed": String(name === shown), onclick: () => { chosen = name; bloomUntil = 0; showOscillators(); } }, name)));
}

// Each block starts with an empty merge, to which the miners contribute within a second. Until then, the contributors of the block before it are shown
// and, when the page has just been opened, the node's own miners.
function showContributions() {
  if (state.contributors >= merge.contributors || !isWithin(mergeAt, Settling)) [merge, mergeAt] = [state, Date.now()];
  const own = state.miners.map(miner => ({ origin: miner.facts.name, coherence: miner.facts.coherence }));
  const all = merge.contributions.length > 0 ? merge.contributions : own, nameOf = one => one.name ?? one.origin;
  const rows = all.slice(0, MaxContributions)
    .sort((one, other) => Boolean(other.share) - Boolean(one.share) || nameOf(one).localeCompare(nameOf(other)));
  text("contributors", number(Math.max(merge.contributors, own.length)));
  replace(element("contributions"), rows.map(one => make("tr", null,
    make("td", null, nameOf(one)), make("td", null, one.coherence.toFixed(2)),
    make("td", null, one.share ? percent(one.share) : "–"))));
  showMerge(merge);
}

function showSync(sync) {
  const known = Math.max(sync.height, sync.header_height), isBehind = sync.running && sync.height < known;
  element("sync").dataset.behind = isBehind;
  element("progress").value = isBehind ? sync.height / known : 1;
  text("progress-text", sync.store_fault ?? (isBehind
    ? `${number(sync.height)} of ${number(known)} blocks`
    : sync.peers > 0 ? "Has all blocks of its peers." : "Waits for peers that have blocks."));
}

function showPeers({ silos }) {
  const counts = silos?.filter(silo => silo.is_gateway).map(silo => silo.peers);
  text("peers", !counts || counts.includes(undefined) ? "–" : number(counts.reduce((sum, count) => sum + count, 0)));
}

function showNetworks({ total, counted, silent_gateways, networks }) {
  const shown = networks.slice(0, MaxNetworks), others = counted - shown.reduce((sum, network) => sum + network.peers, 0);
  text("peers-note", silent_gateways > 0 ? "A gateway does not answer, so its peers are unknown."
    : total === 0 ? "No other node is connected."
    : [others > 0 && `${number(others)} more in other networks.`, total > counted && `Among the ${number(counted)} oldest connections.`]
      .filter(Boolean).join(" "));
  const most = Math.max(1, ...networks.map(network => network.peers));
  replace(element("networks"), shown.map(({ prefix, peers }) => make("li", null,
    make("span", null, prefix), make("span", { className: "note" }, number(peers)), make("meter", { max: most, value: peers, "aria-hidden": "true" }))));
}
