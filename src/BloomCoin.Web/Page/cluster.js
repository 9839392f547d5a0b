// The picture of a cluster: peers send phases to gateways, and their sums flow to the compute silo that merges the next block.
import { element, make, patch, replace, text } from "./dom.js";
import { bar } from "./facts.js";
import { counted, number } from "./values.js";
import { Wires } from "./wires.js";

/**
 * @typedef {{ name: string, is_gateway: boolean, grains?: Record<string, number>, peers?: number, phases?: number,
 *   sent?: number, bandwidth?: number }} Silo
 * @typedef {{ origin: string, name?: string, gateway?: string, coherence: number, share: number }} Contribution
 * @typedef {{ working_height?: number, coherence?: number, merged_at?: string, contributors: number, contributions: Contribution[] }} Merge
 */

/** How long a silo that has left stays in the picture, in milliseconds. A lost one stays as long as the node lists it. */
const GoneShown = 20_000;

/** How long a grain that has come to a silo stands out, in milliseconds. */
const ArrivalShown = 8000;

const MaxSenders = 5;

/** The grains that the design is made of. They come first. */
const MainGrains = ["Peer", "PhaseHeight", "ChainSegment", "Reputation", "PhaseMerge"];

/** The grains of which a node has one, and which therefore move when their silo fails. Other helpers are not shown. */
const SingleGrains = ["Chain", "Mempool", "Miner", "Sync", "BanList", "AddressBook"];

/** @type {Map<string, { silo: Silo, goneAt?: number, arrivals: Map<string, number> }>} */
const known = new Map();

/** @type {string[]} The silos that were lost, and that are neither back nor replaced. */
let lost = [];

/** @type {Merge} */
let merge = { contributors: 0, contributions: [] };

const section = /** @type {HTMLElement} */ (element("cluster")), wires = new Wires(/** @type {Element} */ (element("wires")));

/** @param {{ silos?: Silo[], lost?: string[] }} cluster Has no silos if the node could not list them. */
export function showSilos({ silos, lost: names = [] }) {
  lost = names;
  if (lost.length > 0) section.hidden = false;
  text("cluster-note", silos
    ? "To its peers this is one node. Gateways hold the connections and verify phases; grains on compute silos hold the state."
    : "The silos do not answer. This is what was known last.");
  if (!silos) return draw();
  const now = Date.now(), isFirst = known.size === 0;
  for (const [name, entry] of known) {
    if (!silos.some(silo => silo.name === name)) entry.goneAt ??= now;
  }

  for (const silo of silos) {
    const before = known.get(silo.name)?.arrivals;
    const arrivals = silo.grains && new Map(Object.keys(silo.grains).map(kind => [kind, before?.get(kind) ?? (isFirst ? 0 : now)]));
    known.set(silo.name, { silo, arrivals: arrivals ?? before ?? new Map() });
  }

  if (known.size > 1) section.hidden = false;
  draw();
}

/** @param {Merge} next */
export function showMerge(next) {
  merge = next;
  draw();
}

function draw() {
  if (section.hidden) return;
  forgetGone();
  const names = [...known.keys()].sort((one, other) => one.localeCompare(other, "en", { numeric: true }));
  const silos = names.flatMap(name => known.get(name)?.silo ?? []), gateways = silos.filter(silo => silo.is_gateway);
  const peers = gateways.reduce((sum, silo) => sum + (isGone(silo) ? 0 : silo.peers ?? 0), 0);
  const senders = merge.contributions.filter(one => one.name).sort((one, other) => `${one.name}`.localeCompare(`${other.name}`))
    .slice(0, MaxSenders).map(one => ({ gateway: one.gateway, card: senderCard(one) }));
  const everybody = make("li", { className: "box" }, make("b", null, "all peers"),
    make("span", { className: "note" }, "Phases of strangers are verified, and not merged."));
  const result = mergeCard();

  replace(element("senders"), [...senders.map(sender => sender.card), everybody]);
  patch(element("gateways"), gateways.map(silo => siloCard(silo, peers)));
  patch(element("compute"), silos.filter(silo => !silo.is_gateway).map(silo => siloCard(silo, peers)));

  // A page that was opened after a loss does not know the silo's role.
  const unseen = lost.filter(name => !known.has(name)), apart = /** @type {HTMLElement} */ (element("lost"));
  patch(apart, unseen.map(name => siloCard({ name, is_gateway: false }, peers)));
  /** @type {HTMLElement} */ (apart.parentElement).hidden = unseen.length === 0;
  replace(element("merged"), [result]);
  const drawn = /** @type {NodeListOf<HTMLElement>} */ (section.querySelectorAll(".silo"));
  const cards = new Map([...drawn].map(card => [card.dataset.silo, card]));

  /** @param {string | undefined} name */
  const answering = name => cards.get(`${name}`)?.dataset.state === "up" ? cards.get(`${name}`) : undefined;
  const merging = answering(merge.merged_at), summing = new Set(senders.map(sender => sender.gateway));
  wires.show([
    ...gateways.map(silo => ({ from: everybody, to: answering(silo.name), kind: silo.phases ? "verified" : "idle" })),
    ...senders.map(sender => ({ from: sender.card, to: answering(sender.gateway), kind: "merged" })),
    ...gateways.filter(silo => summing.has(silo.name)).map(silo => ({ from: answering(silo.name), to: merging, kind: "merged" })),
    { from: merging, to: result, kind: merge.contributors > 0 ? "merged" : "idle" },
  ]);
}

/** @param {Silo} silo */
function isGone(silo) {
  return known.get(silo.name)?.goneAt !== undefined || lost.includes(silo.name);
}

/** @param {Silo} silo */
function stateOf(silo) {
  return isGone(silo) ? "gone" : silo.grains ? "up" : "silent";
}

/**
 * Returns the names of the silos that have lately left the cluster, or that do not answer.
 * @param {"gone" | "silent"} state
 */
export function namesOf(state) {
  forgetGone();
  return [...known.values()].filter(({ silo, goneAt }) => stateOf(silo) === state && !isLongAgo(goneAt)).map(({ silo }) => silo.name);
}

/** @param {number} [goneAt] */
const isLongAgo = goneAt => goneAt !== undefined && Date.now() - goneAt > GoneShown;

function forgetGone() {
  for (const [name, { goneAt }] of known) if (isLongAgo(goneAt) && !lost.includes(name)) known.delete(name);
}

/**
 * @param {Silo} silo
 * @param {number} peers The connections of all gateways.
 * @returns {HTMLElement}
 */
function siloCard(silo, peers) {
  const state = stateOf(silo), isUp = state === "up", isLost = lost.includes(silo.name);
  return make("li", { className: "box silo", "data-silo": silo.name, "data-state": state, "data-lost": isLost || undefined },
    make("b", null, silo.name),
    !isUp && make("span", { className: "note" },
      isLost ? "is lost, and not replaced" : state === "gone" ? "has left the cluster" : "does not answer"),
    isUp && silo.is_gateway && [
      make("span", { className: "count" }, silo.peers === undefined ? "peers unknown" : counted(silo.peers, "peer")),
      bar((silo.peers ?? 0) / Math.max(1, peers)),
      make("span", { className: "note" }, `${silo.phases === undefined ? "–" : number(Math.round(silo.phases))} phases/s`),
      make("span", { className: "note bandwidth" }, describeBandwidth(silo)),
    ],
    isUp && make("ul", { className: "grains" }, [...MainGrains, ...SingleGrains].map(kind => grainChip(silo, kind))));
}

/**
 * Says why a gateway has more Peer grains than peers, or fewer. A grain outlives its connection by some minutes.
 * @param {Silo} silo
 */
function explainPeerGrains({ grains, peers }) {
  const surplus = peers === undefined ? 0 : (grains?.Peer ?? 0) - peers;
  return surplus > 0 ? ` (${number(surplus)} not connected)` : surplus < 0 ? ` (${number(-surplus)} have none yet)` : "";
}

/**
 * @param {Silo} silo
 * @param {string} kind
 */
function grainChip(silo, kind) {
  const count = silo.grains?.[kind] ?? 0, isMain = MainGrains.includes(kind);
  if (count === 0 && !(kind === "Peer" && silo.peers)) return undefined;   // a peer that only stays connected has no grain yet
  const hasArrived = !isMain && Date.now() - (known.get(silo.name)?.arrivals.get(kind) ?? 0) < ArrivalShown;
  const reason = kind === "Peer" && silo.is_gateway ? explainPeerGrains(silo) : "";
  const label = isMain || count > 1 ? `${kind} ${number(count)}${reason}` : kind, href = pageOf(silo, kind);
  return make("li", { className: isMain ? "main" : hasArrived ? "arrived" : undefined, "data-grain": kind },
    href ? make("a", { href }, label) : label);
}

/**
 * Returns the page that shows the grains of a kind, if there is one.
 * @param {Silo} silo
 * @param {string} kind
 */
function pageOf(silo, kind) {
  return {
    Peer: silo.is_gateway ? `peers?gateway=${encodeURIComponent(silo.name)}` : "peers",
    Reputation: "peers?sort=score",
    PhaseHeight: "height/latest",
    PhaseMerge: "height/latest",
    ChainSegment: "segment/latest",
    BanList: "peers#bans",
  }[kind];
}

/**
 * @param {Contribution} contribution
 * @returns {HTMLElement}
 */
function senderCard({ name, coherence }) {
  return make("li", { className: "box sender" },
    make("b", null, name), bar(coherence), make("span", { className: "note" }, `coherence ${coherence.toFixed(2)}`));
}

/** @returns {HTMLElement} */
function mergeCard() {
  if (merge.coherence === undefined || merge.working_height === undefined) {
    return make("li", { className: "box note" }, "No phases for the next block yet.");
  }
  return make("li", { className: "box result" },
    make("b", null, `for block ${number(merge.working_height)}`),
    make("span", { className: "count" }, merge.coherence.toFixed(2)),
    bar(merge.coherence),
    make("span", { className: "note" }, `coherence of ${counted(merge.contributors, "contributor")}`));
}

/** @param {Silo} gateway */
function describeBandwidth({ sent, bandwidth }) {
  return `sends ${sent === undefined ? "–" : (sent / 1e6).toFixed(1)}${bandwidth ? ` of ${bandwidth / 1e6}` : ""} MB/s`;
}
