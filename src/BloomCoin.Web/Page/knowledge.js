// Turns the answers of nodes into what a page knows. Behind a balancer, each answer can be from another node, and one node's ignorance is
// no fact: a proved state never goes back, and "this node does not know" is a state of its own.
import { get, Reads } from "./api.js";
import { isFinal } from "./final.js";

/**
 * @typedef {"pending" | "contested" | "in_block" | "final"} Progress
 *
 * @typedef {Progress | "missing" | "unknown"} State A transaction is missing if a node that calls itself current lacks it, and unknown if
 * only nodes that are behind do.
 */

/** Whether the sealers vote, so that "final" is proved. Without votes, a longer chain can still undo a payment. */
export const isFinalProved = document.documentElement.dataset.votes === "true";

/**
 * Reads something that one node of several may lack. If all reads lack it, the failure is that of a current node, if there was one.
 * @param {string} path
 * @throws {import("./api.js").Failure}
 */
export async function getFromAny(path) {
  /** @type {import("./api.js").Failure | undefined} */
  let denial;
  for (let read = 0; read < Reads; read++) {
    try {
      return await get(path);
    } catch (caught) {
      const failure = /** @type {import("./api.js").Failure} */ (caught);
      if (!isDenial(failure)) throw failure;
      if (!denial || denial.isBehind) denial = failure;
    }
  }

  throw /** @type {Error} */ (denial);
}

/**
 * A node that is catching up answers 503 in place of 404.
 * @param {import("./api.js").Failure} failure
 */
const isDenial = ({ status, isBehind }) => status === 404 || (status === 503 && isBehind === true);

/**
 * @param {{ block?: Parameters<typeof isFinal>[0], contested?: boolean }} found A transaction as the API describes it.
 * @returns {Progress}
 */
export const progressOf = ({ block, contested }) => isFinal(block) ? "final" : block ? "in_block" : contested ? "contested" : "pending";

/**
 * Returns the state of a transaction, with the answer if a node has it.
 * @param {string} txid
 * @returns {Promise<{ state: State, found?: any }>}
 */
export async function lookUp(txid) {
  try {
    const found = await getFromAny(`transactions/${txid}`);
    return { state: progressOf(found), found };
  } catch (caught) {
    const failure = /** @type {import("./api.js").Failure} */ (caught);
    if (!isDenial(failure)) throw failure;
    return { state: failure.isBehind ? "unknown" : "missing" };
  }
}

/**
 * Returns what is known of a payment after another answer.
 * @param {import("./tally.js").Payment | undefined} known
 * @param {import("./tally.js").Payment} told
 * @returns {import("./tally.js").Payment}
 */
export function learn(known, told) {
  if (!isFinalProved || known?.state !== "final") return told;
  const refundedFinally = Math.max(known.refundedFinally ?? 0, told.refundedFinally ?? 0);
  const refundFees = Math.max(known.refundFees ?? 0, told.refundFees ?? 0);
  return { ...told, state: "final", refundFees, refunded: Math.max(told.refunded ?? 0, refundedFinally), refundedFinally };
}
