// /height/{height or latest}: the phases that each contributor has sent for one block, and their merge.
import { get } from "./api.js";
import { Circle } from "./circle.js";
import { element, make, patch, replace } from "./dom.js";
import { bar, title } from "./facts.js";
import { keepCurrent, unlessMissing } from "./refresh.js";
import { blockLink, counted, number, percent } from "./values.js";

/**
 * @typedef {import("./cluster.js").Contribution & { phases?: number[] }} Contribution
 * @typedef {{ height: number, coherence: number, contributors: number, contributions: Contribution[], phases: number[],
 *   silo?: string }} Phases
 */

const Pause = 1000, StepsPerRadian = 65536 / (2 * Math.PI);

/** The most strangers that get a circle, and the most contributions that the node lists. */
const MaxStrangers = 6, MaxListed = 1000;

/** A circle with words below it. */
class Dial {
  #canvas = make("canvas", { role: "img" });
  #words = make("div");

  /** @type {Circle | undefined} */
  #circle;

  /** @param {Element} parent */
  constructor(parent) {
    this.frame = make("div", { className: "dial" }, this.#canvas, this.#words);
    parent.append(this.frame);
  }

  /**
   * @param {number[] | undefined} phases In radians.
   * @param {string} tone The name of a colour of the page.
   * @param {string} owner
   * @param {unknown[]} words
   */
  show(phases, tone, owner, words) {
    this.frame.hidden = false;
    this.#canvas.ariaLabel = phases ? `The phases of ${owner} on the unit circle` : `The phases of ${owner} are not shown`;
    (this.#circle ??= new Circle(this.#canvas)).show(phases?.map(phase => phase * StepsPerRadian % 65536) ?? [], tone);
    patch(this.#words, words);
  }
}

/** Circles for a list that changes. They are reused, because each watches its canvas for good. */
class Dials {
  frame = make("div", { className: "dials" });

  /** @type {Dial[]} */
  #dials = [];

  /**
   * @param {Contribution[]} contributions
   * @param {string} tone
   * @param {(one: Contribution) => unknown[]} describe
   */
  show(contributions, tone, describe) {
    for (const dial of this.#dials.slice(contributions.length)) dial.frame.hidden = true;
    for (const [i, one] of contributions.entries())
      (this.#dials[i] ??= new Dial(this.frame)).show(one.phases, tone, nameOf(one), [make("h3", null, nameOf(one)), ...describe(one)]);
  }
}

/** @param {Contribution} one */
const nameOf = one => one.name ?? one.origin;

/** @param {Contribution} one The origin of a peer that is not trusted is its network. */
const isStranger = one => one.origin.includes("/");

/** @param {string} words */
const note = words => make("p", { className: "note" }, words);

const heading = make("div"), state = make("p", { className: "state" }), strangersNote = make("p", { className: "empty" });
const contributors = new Dials(), strangers = new Dials(), nobody = make("p", { className: "empty" }, "Nobody contributes yet.");
const mergePart = make("section", { id: "result" }, make("h2", null, "The merge")), merge = new Dial(mergePart);

const parts = make("div", { className: "stack" },
  make("div", { className: "columns" },
    make("section", { id: "counted" }, make("h2", null, "Contributors"),
      note("This node's miners, and the sealers and other peers that it trusts. The more coherent its phases, the more each one weighs."),
      contributors.frame, nobody),
    mergePart),
  make("section", { id: "strangers" }, make("h2", null, "Strangers do not count"),
    note("Anybody can connect, and send 63 equal phases, which have a perfect coherence and cost nothing. In the merge they would make "
      + "every miner bloom. So the node verifies the phases of a peer that it does not trust, and gives them no weight."),
    strangers.frame, strangersNote));

/** @param {number} height */
const read = height => /** @type {Promise<Phases | undefined>} */ (get(`phases?height=${height}&details=true`).catch(unlessMissing));

/** @param {string} name */
export async function show(name) {
  const isLatest = name.toLowerCase() === "latest";
  if (!isLatest && !/^\d{1,9}$/.test(name)) throw Object.assign(new Error(`${name} is not a height.`), { status: 400 });
  parts.hidden = true;
  replace(element("page"), [heading, state, parts]);
  await keepCurrent(async () => {
    const tip = (await get("tip")).height, phases = isLatest ? await readLatest(tip) : await read(Number(name));
    const height = phases?.height ?? (isLatest ? tip + 1 : Number(name));
    if (phases) showPhases(phases);
    else if (isLatest) parts.hidden = true;
    showHead(height, tip, isLatest);
    return isLatest || height > tip;
  }, Pause);
}

/**
 * Returns the phases for the next block, or those of the tip until as many have contributed. Fast blocks leave them little time.
 * @param {number} tip
 */
async function readLatest(tip) {
  const [last, next] = await Promise.all([read(tip), read(tip + 1)]);
  return (last?.contributors ?? 0) > (next?.contributors ?? 0) ? last : next ?? last;
}

/**
 * @param {number} height
 * @param {number} tip
 * @param {boolean} isLatest
 */
function showHead(height, tip, isLatest) {
  patch(heading, [title(`Phases for block ${number(height)}`, make("nav", { "aria-label": "Neighbours" }, isLatest
    ? make("a", { href: `height/${height}` }, "Stay at this height")
    : [
      height > 0 && make("a", { rel: "prev", href: `height/${height - 1}` }, "← Previous"),
      height <= tip && make("a", { rel: "next", href: `height/${height + 1}` }, "Next →"),
      make("a", { href: "height/latest" }, "Follow the latest"),
    ]))]);
  state.className = height <= tip ? "state final" : "state open";
  patch(state, height > tip + 1 ? [`The chain has not come so far. The next block is ${number(tip + 1)}.`]
    : height > tip ? [parts.hidden ? "No phases have arrived for the next block yet." : "The next block is being mined."]
    : [blockLink(height, `Block ${number(height)}`), " is sealed.",
      parts.hidden && " The node keeps phases for at most a minute, and has none for this height. The block has those that sealed it."]);
}

/** @param {Phases} phases */
function showPhases({ coherence, contributors: count, contributions, phases, silo }) {
  parts.hidden = false;
  const counting = contributions.filter(one => !isStranger(one)).sort((one, other) => nameOf(one).localeCompare(nameOf(other)));

  // Before the first merge, the node answers with the phases of its miner.
  if (!silo && counting.length === 1) counting[0].phases ??= phases;
  nobody.hidden = counting.length > 0;
  contributors.show(counting, "point", one => [
    make("p", null, "weight ", make("b", null, percent(one.share))), bar(one.share), note(`coherence ${one.coherence.toFixed(2)}`),
    note(one.gateway ? `through ${one.gateway}` : one.origin === "trusted" ? "a trusted peer" : "a miner of this node")]);
  merge.show(phases, "over", "the merge", count === 0 ? [note("Nothing is merged yet.")] : [
    make("p", { className: "reading" }, "coherence ", make("b", null, coherence.toFixed(3))),
    note(`The weighted mean of ${counted(count, "contributor")}, for each of the 63 oscillators.`),
    count > counting.length && note(`The node still has the phases of only ${number(counting.length)} of them.`),
    silo && note(`The PhaseHeight grain merges them on ${silo}.`)]);

  const others = contributions.filter(isStranger), more = others.length - MaxStrangers;
  strangers.show(others.slice(0, MaxStrangers), "faint",
    one => [make("p", null, "weight ", make("b", null, "none")), note(`coherence ${one.coherence.toFixed(2)}`)]);
  strangersNote.textContent = others.length === 0 ? "No stranger has sent phases for this height."
    : more > 0 ? `These are the most coherent of ${contributions.length >= MaxListed ? "at least " : ""}${number(others.length)}.` : "";
}
