// Asks the node which transactions have the ids of a key (spec/payments 4).
import { getCurrent } from "./api.js";
import { nameOf, repeated } from "./marks.js";
import { findInherited, recordName } from "./predecessors.js";

/**
 * @typedef {{ height: number, time: string, confirmations?: { final?: boolean } }} Block
 * @typedef {{ name: string, digest: string, txid: string, block?: Block, fee?: number }} Claim It has a fee while it is in no block.
 *
 * @typedef {object} Funds The answer of GET /addresses/{address}/available, with the claims of the key and of its predecessors.
 * @property {Claim[]} claims
 * @property {number} height
 * @property {number} available
 * @property {number} waiting
 * @property {number} fee_rate
 * @property {{ output: string }[]} outputs
 * @property {boolean} [must_wait] The network does not remember ids.
 * @property {object} [must_spend] The same, from a node of version 0.15 or earlier.
 * @property {import("./signers.js").Signers} [signers]
 * @property {boolean} isBehind
 * @property {boolean} mayPay
 */

/** The most ids in one request. */
export const MaxNames = 80;

/**
 * Returns the funds of a key, and its claims with some names, from one state of a node.
 * @param {string} payer
 * @param {string[]} names
 * @param {(funds: Funds) => boolean} [isGood] Any other answer is read again, because a node may be behind.
 * @returns {Promise<Funds>}
 */
export async function lookUp(payer, names, isGood = () => true) {
  const record = await recordName(1), path = `addresses/${payer}/available?names=${[...names, record]}`;

  /** @type {Funds | undefined} */
  const funds = (await getCurrent(path, one => one.claims && isGood(one))).find(one => one.claims);
  if (!funds) throw new Error("This node is too old to say whether a payment was made.");
  if (funds.claims.some(claim => claim.name === record)) funds.claims.push(...await findInherited(payer, names, funds.height));
  return funds;
}

/**
 * Returns the payments and cancellations of an order that is made again and again, oldest first, and the id of the next one.
 * @param {string} payer
 * @param {string} id That of the first.
 */
export async function listRepeats(payer, id) {
  /** @type {(Claim & { id: string })[]} */
  const found = [];
  for (let length = 4; ; length = MaxNames) {
    const ids = Array.from({ length }, (_, at) => repeated(id, found.length + at + 1));
    const names = await Promise.all(ids.map(one => nameOf(one))), { claims } = await lookUp(payer, names);
    for (const [at, name] of names.entries()) {
      const claim = claims.find(one => one.name === name);
      if (!claim) return { found, nextId: ids[at] };
      found.push({ ...claim, id: ids[at] });
    }
  }
}
