// Says whether the node is healthy, or else loading, slow, recovering by itself, or in need of an operator. Only the last one alarms.
import { namesOf } from "./cluster.js";
import { element, make, replace, text } from "./dom.js";
import { on, showStatus } from "./live.js";
import { duration } from "./values.js";

/**
 * @typedef {{ reasons: string[], recovering?: string[], needs_operator?: string[], delays?: string[] }} Health
 * @typedef {{ state: "loading" | "healthy" | "slow" | "recovering" | "operator", title: string, detail: string }} Verdict
 */

/** The seconds without a state after which the node counts as slow: once it has answered, and at first. */
const SlowAfter = 4, LoadingFor = 10;

/** The seconds without a state after which somebody has to look. The node allows itself the same time. */
const LongestRecovery = 90;

/** The seconds without a fault after which a recovery has ended. */
const Probation = 5;

/** @type {{ state?: { pace?: { state: string } }, health?: Health, lost?: { reason: string, slow?: boolean }, isCutOff?: boolean }} */
let known = {};

/** @type {{ blocks: number, payments: number } | undefined} */
let recent;

/** @type {string[]} The silos that were lost, and that no other silo has replaced. */
let lostSilos = [];

/** Whether the node has listed its silos, and none of them is a gateway. */
let lacksGateway = false;

/** The seconds since the last state. They are counted, so that a computer that wakes from sleep raises no alarm. */
let silence = 0;

/** The seconds for which a recovery still lasts without a fault. A node that has failed over falls behind a few more times. */
let probation = 0;

export function watchHealth() {
  /** @type {Record<string, (data: any) => unknown>} */
  const handlers = {
    resumed: () => [known, silence] = [{}, 0],
    disconnected: () => known = { state: known.state, isCutOff: true },
    hello: () => known.isCutOff = false,
    state: state => [known.state, known.lost, silence] = [state, undefined, 0],
    lost: lost => known.lost = lost,
    health: health => known.health = health,
    cluster: (/** @type {{ silos?: { is_gateway: boolean }[], lost?: string[] }} */ cluster) =>
      [lostSilos, lacksGateway] = [cluster.lost ?? [], cluster.silos?.every(silo => !silo.is_gateway) ?? false],
    vitals: vitals => recent = vitals.recent,
  };
  for (const [kind, handle] of Object.entries(handlers)) {
    on(kind, (/** @type {unknown} */ data) => {
      handle(data);
      show();
    });
  }

  setInterval(() => {
    if (!document.hidden) silence++;
    probation = Math.max(0, probation - 1);
    show();
  }, 1000);
}

function show() {
  const faults = listFaults(), isStale = known.isCutOff || known.lost !== undefined || silence >= SlowAfter;
  const { state, title, detail } = judge(faults.length > 0, isStale);
  text("verdict-title", title);
  const unnamed = lostSilos.filter(name => !detail.includes(name));
  text("verdict-detail", unnamed.length > 0 ? `${detail} The cluster has lost ${unnamed.join(" and ")}.` : detail);
  Object.assign(/** @type {HTMLElement} */ (element("home")).dataset, { state, stale: isStale && state !== "loading" });
  if (known.isCutOff) showStatus("lost", "reconnecting");
  else if (state === "loading") showStatus("connecting", "loading");
  else showStatus(isStale ? "slow" : "live", isStale ? "waiting for the node" : "live");

  const reasons = /** @type {HTMLElement} */ (element("reasons"));
  /** @type {HTMLElement} */ (element("attention")).hidden = faults.length === 0;
  if (reasons.textContent !== faults.join("")) replace(reasons, faults.map(fault => make("li", null, fault)));
}

/** Returns what an operator has to repair. */
function listFaults() {
  const faults = known.health?.needs_operator ?? known.health?.reasons ?? [];
  if (faults.length > 0 || silence < LongestRecovery) return faults;
  return [known.lost ? `for more than ${LongestRecovery} s, the node cannot read its state: check that a compute silo and the database run`
    : `the node has not answered for more than ${LongestRecovery} s: check that it runs, and that this browser can reach it`];
}

/**
 * @param {boolean} needsOperator
 * @param {boolean} isStale Whether the page lacks the node's present state.
 * @returns {Verdict}
 */
function judge(needsOperator, isStale) {
  const { state, health, lost, isCutOff } = known, [gone] = namesOf("gone"), [silent] = namesOf("silent");
  const age = state ? `The figures are ${duration(silence)} old.` : "No figures have arrived yet.";
  if (needsOperator) {
    const detail = isStale ? age : state?.pace?.state === "idle" ? "The red box says why." : describeWork();
    return { state: "operator", title: "Needs an operator", detail };
  }

  if (isCutOff) return { state: "recovering", title: "Reconnecting", detail: `The connection is lost, and this page keeps trying. ${age}` };

  if (lacksGateway) {
    const detail = "The cluster reaches no other node without a gateway. Start one, unless one is restarting.";
    return { state: "recovering", title: "No gateway", detail };
  }

  const isLate = isStale || Boolean(health?.reasons.length);
  const fault = gone && isStale ? `${gone} has left the cluster, and its work waits for another silo`
    : health?.recovering?.[0] ?? (lost?.slow === false ? "the node cannot read its state" : undefined);
  if (fault) probation = Probation;
  if (probation > 0) {
    const detail = fault ? `${fault.replace(/^the /, "The ")}. This usually ends by itself.`
      : isLate ? "The node still takes long to answer." : "The node has just begun to work again.";
    return { state: "recovering", title: "Recovering", detail };
  }

  if (state ? !health && !isStale : silence < LoadingFor)
    return { state: "loading", title: "Loading", detail: "Asking the node for its state." };

  const delay = isStale ? `The node takes long to answer. ${age}`
    : health?.delays?.length ? `${health.delays[0].replace(/^the /, "The ")}.`
    : isLate ? "The node takes long to answer."
    : silent ? `${silent} takes long to answer.`
    : state?.pace?.state === "stalled" ? describeWork() : undefined;
  if (delay) return { state: "slow", title: "Slow", detail: delay };
  if (lostSilos.length > 0) {
    const detail = `The cluster has lost ${lostSilos.join(" and ")}, without a replacement. The other silos carry on.`;
    return { state: "healthy", title: `Healthy, but ${lostSilos.length === 1 ? "a silo is" : "silos are"} lost`, detail };
  }

  return { state: "healthy", title: "Healthy", detail: gone ? `${gone} has left the cluster. The other silos carry on.` : describeWork() };
}

function describeWork() {
  const pace = known.state?.pace?.state;
  return pace === "stalled" ? "The next block is overdue."
    : pace === "idle" ? "Nothing waits. The next block comes with a payment."
    : recent?.payments ? "Payments are becoming final."
    : recent?.blocks ? "Blocks are coming. No payment has become final lately."
    : "Waiting for the next block.";
}
