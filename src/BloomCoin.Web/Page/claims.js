// Asks the node which transactions have the ids of a key (spec/payments 4).
import { get, getCurrent } from "./api.js";
import { nameOf, repeated } from "./marks.js";

/**
 * @typedef {{ height: number, time: string, confirmations?: { final?: boolean } }} Block
 * @typedef {{ name: string, digest: string, txid: string, block?: Block }} Claim Without a block, it is pending.
 *
 * @typedef {object} Funds The answer of GET /addresses/{address}/available, with the claims of the key and of its predecessors.
 * @property {Claim[]} claims
 * @property {number} height
 * @property {number} available
 * @property {number} waiting
 * @property {number} fee_rate
 * @property {{ output: string }[]} outputs
 * @property {boolean} [must_wait]
 * @property {boolean} isBehind
 * @property {boolean} mayPay
 */

/** The most keys whose ids are looked up, and the most ids in one request. */
const MaxKeys = 16, MaxNames = 80;

/** @param {number} count Returns the names under which a key records the keys that it has replaced. */
const listRecords = count => Promise.all(Array.from({ length: count }, (_, at) => nameOf(`bloom: predecessor ${at + 1}`)));

/**
 * Returns the funds of a key, and its claims with some names, from one state of a node.
 * @param {string} payer
 * @param {string[]} names
 * @param {(funds: Funds) => boolean} [isGood] Any other answer is read again, because a node may be behind.
 * @param {Set<string>} keys Those that were looked up.
 * @returns {Promise<Funds>}
 */
export async function lookUp(payer, names, isGood = () => true, keys = new Set([payer])) {
  const read = async (/** @type {string[]} */ records) => {
    const path = `addresses/${payer}/available?names=${[...names, ...records]}`;

    /** @type {Funds | undefined} */
    const funds = (await getCurrent(path, one => one.claims && isGood(one))).find(one => one.claims);
    if (!funds) throw new Error("This node is too old to say whether a payment was made.");
    return { funds, found: funds.claims.filter(claim => records.includes(claim.name)) };
  };
  const first = await read(await listRecords(1));
  const { funds, found } = first.found.length > 0 ? await read(await listRecords(MaxKeys)) : first;
  for (const { txid, block } of found) {
    const { address } = (await get(`transactions/${txid}`)).transaction.outputs[1];
    if (keys.has(address) || keys.size === MaxKeys) continue;
    const isNewEnough = (/** @type {Funds} */ one) => one.height >= (block?.height ?? 0);
    const earlier = await lookUp(address, names, isNewEnough, keys.add(address));
    if (!isNewEnough(earlier)) throw new Error("The node is behind.");
    funds.claims.push(...earlier.claims);
  }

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
