// Pays an order exactly once (spec/payments 4). Knows neither the page nor the browser's storage, so that tests can play any scenario.
import { isFinal } from "./final.js";

/**
 * @typedef {object} Signed A signed transaction.
 * @property {string} hex
 * @property {string} txid
 * @property {bigint} amount
 * @property {bigint} fee
 * @property {Signed[]} [others] Versions with other fees, newest first. All spend the same coins, so one at most becomes final.
 *
 * @typedef {object} Block A block as the API describes it.
 * @property {number} height
 * @property {string} time
 * @property {{ final?: boolean }} [confirmations] Missing on mainnet, where every block counts as final.
 *
 * @typedef {Error & { status?: number, outcome?: string, rival?: Block, cause?: unknown, rule?: number }} Failure An answer that is not
 * 200, or no answer.
 *
 * @typedef {"sending" | "pending" | "contested" | "in_block" | "unreachable" | "too_cheap" | "rejected"} Progress
 *
 * @typedef {{ version: Signed, state: Progress | "final" | "lost", block?: Block, reason?: string }} Fate
 *
 * @typedef {object} Entry The stored transaction of one order.
 * @property {() => Promise<Signed | undefined>} read
 * @property {(signed: Signed) => Promise<void>} write Returns when the bytes are durable.
 * @property {() => Promise<void>} remove
 * @property {<T>(work: () => Promise<T>) => Promise<T>} exclusively Runs work while no other tab does.
 *
 * @typedef {object} Means
 * @property {Entry} entry
 * @property {() => Promise<Signed>} sign Signs the order with the coins that are available now.
 * @property {(cheap: Signed) => Promise<Signed | undefined>} raise Signs a version with the same coins and today's fee, if that is more.
 * @property {(hex: string) => Promise<unknown>} submit
 * @property {(hex: string) => Promise<Signed[]>} [parents] Returns the stored transactions whose outputs a transaction spends.
 * @property {(txid: string) => Promise<{ block?: Block, contested?: boolean }>} find
 * @property {() => Promise<void>} pause Waits until it is worth asking again.
 * @property {(progress: Progress, reason?: string) => void} report
 */

/** How often to sign when other payments of the key keep taking its coins. */
const MaxAttempts = 10;

/** How often to offer new bytes to nodes that lack an input. The pauses between them take about a minute. */
const MaxOffers = 11;

/** The most ancestors that a node is given for one transaction, as many as mempools allow. */
const MaxAncestors = 25;

/** The states in which another version may be further, from the best to the worst. */
const Missing = ["unreachable", "contested", "too_cheap", "rejected", "lost"];

/** Says that the order is not paid, and that no transaction of it can ever become final. */
export class NotPaid extends Error {}

/** @type {(failure: Error) => Promise<never>} */
const notPaid = failure => Promise.reject(new NotPaid(failure.message));

/** @type {(signed: Signed) => Signed[]} */
export const versionsOf = ({ hex, txid, amount, fee, others = [] }) => [{ hex, txid, amount, fee }, ...others];

/** @type {(version: Signed, signed: Signed) => Signed} */
const withOthers = (version, signed) => ({ ...version, others: versionsOf(signed).filter(({ txid }) => txid !== version.txid) });

/**
 * Pays an order, or continues with its stored transaction. Returns when that is final, which may be never.
 * @param {Means} means
 * @returns {Promise<{ signed: Signed, block: Block }>}
 * @throws {NotPaid}
 */
export async function pay(means) {
  const { entry } = means;
  while (true) {
    const signed = await entry.exclusively(async () => await entry.read() ?? await begin(means));
    const { version, block } = await follow(signed, means);
    if (version && block) return { signed: withOthers(version, signed), block };
    await entry.exclusively(async () => {
      const stored = await entry.read();
      if (stored && stored.txid !== signed.txid) return;   // another tab was faster
      await (version ? entry.write(withOthers(version, signed)) : entry.remove());
    });
  }
}

/**
 * Signs, stores and submits a transaction. No other tab can have read it meanwhile, so refusals prove that no node has it.
 * @param {Means} means
 * @returns {Promise<Signed>} The transaction, which some node may have.
 */
async function begin(means) {
  const { entry, sign, pause, report } = means;
  for (let attempt = 1; ; attempt++) {
    report("sending");
    const signed = await sign().catch(notPaid);
    await entry.write(signed).catch(notPaid);
    let failure = await offer(signed.hex, means);
    for (let offers = 1; failure && lacksInput(failure) && offers < MaxOffers; offers++) {
      await pause();
      failure = await offer(signed.hex, means);
    }

    if (!failure || !isRefusal(failure) || failure.rival) return signed;
    await entry.remove();
    const isRace = failure.outcome === "Conflict" || failure.outcome === "NotRelayed";
    if (!isRace || attempt === MaxAttempts) throw new NotPaid(failure.message);
    await pause();
  }
}

/**
 * Follows all versions of a transaction, until something has to be stored.
 * @param {Signed} signed
 * @param {Means} means
 * @returns {Promise<{ version?: Signed, block?: Block }>} The final version with its block, a new version, or nothing if all are lost.
 */
async function follow(signed, means) {
  for (; ; await means.pause()) {
    const { version, state, block, reason } = await askAll(signed, means);
    if (state === "final") return { version, block };
    if (state === "lost") return {};
    const dearer = state === "too_cheap" && await means.raise(version).catch(() => undefined);   // the next round tries again
    if (dearer) return { version: dearer };
    means.report(state, reason);
  }
}

/**
 * Returns the fate of the version that the node has, or else the best one.
 * @param {Signed} signed
 * @param {Means} means
 * @returns {Promise<Fate>}
 */
async function askAll(signed, means) {
  const fates = [];
  for (const version of versionsOf(signed)) {
    const fate = await ask(version, means);
    if (!Missing.includes(fate.state)) return fate;
    fates.push(fate);
  }

  return fates.sort((a, b) => Missing.indexOf(a.state) - Missing.indexOf(b.state))[0];
}

/**
 * Looks a transaction up, and submits it if the node does not have it.
 * @param {Signed} version
 * @param {Means} means
 * @returns {Promise<Fate>}
 */
async function ask(version, means) {
  const found = await means.find(version.txid).catch(failure => /** @type {Failure} */ (failure));
  if (!(found instanceof Error)) {
    const { block, contested } = found;
    return { version, block, state: isFinal(block) ? "final" : block ? "in_block" : contested ? "contested" : "pending" };
  }

  const failure = found.status === 404 ? await offer(version.hex, means) : found;
  const state = !failure ? "pending"
    : isFinal(failure.rival) ? "lost"
    : failure.rival || failure.outcome === "Conflict" ? "contested"
    : failure.outcome === "FeeTooLow" ? "too_cheap"
    : isRefusal(failure) ? "rejected" : "unreachable";
  return { version, state, reason: failure?.message };
}

/**
 * Submits a transaction. A node that lacks an input may be a moment behind, so it gets the parents, and then the transaction again.
 * @param {string} hex
 * @param {Means} means
 * @returns {Promise<Failure | undefined>} The answer to the last submission of the transaction itself.
 */
async function offer(hex, means, depth = 0) {
  const failure = await failureOf(means.submit(hex));
  const parents = failure && lacksInput(failure) && depth < MaxAncestors ? await means.parents?.(hex).catch(() => []) ?? [] : [];
  for (const parent of parents) if (await offer(parent.hex, means, depth + 1)) return failure;
  return parents.length > 0 ? failureOf(means.submit(hex)) : failure;
}

/**
 * Returns whether a node does not know a coin that another node has listed. Nodes before version 0.12.0 name only the rule.
 * @param {Failure} failure
 */
export const lacksInput = ({ status, rival, cause, rule }) => status === 422 && !rival && (cause === "missing_input" || rule === 6);

/**
 * Returns whether the node has judged a request and not carried it out. Any other status can come after it was, also from a proxy.
 * @param {Failure} failure
 */
const isRefusal = ({ status = 0 }) => [400, 401, 403, 413, 422, 429].includes(status);

/**
 * @param {Promise<unknown>} request
 * @returns {Promise<Failure | undefined>}
 */
const failureOf = request => request.then(() => undefined, failure => failure);
