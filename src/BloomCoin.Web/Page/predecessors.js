// Reads the records by which a key has succeeded other keys (spec/payments 4). Chains have such records, but no wallet writes new ones.
import { getCurrent } from "./api.js";
import { isFinal } from "./final.js";
import { nameOf } from "./marks.js";
import { readTransaction } from "./outputs.js";

/** @typedef {import("./claims.js").Claim} Claim */

/** The blocks after a record in which the predecessor's coins can have moved, and the records that one request asks for. */
const MoveWindow = 1000, Batch = 20;

/** @param {number} number From 1. */
export const recordName = number => nameOf(`bloom: predecessor ${number}`);

/** @type {Map<string, Map<string, number>>} For each payer, its predecessors with the last block in which their claims count. */
const known = new Map();

/**
 * Returns the claims of a key's predecessors that count as its own.
 * @param {string} payer A key that has a record.
 * @param {string[]} names
 * @param {number} height That of the node which has shown the record.
 */
export async function findInherited(payer, names, height) {
  const keys = known.get(payer) ?? await listPredecessors(payer, height), claims = [];
  known.set(payer, keys);
  for (const [address, until] of keys) claims.push(...await readClaims(address, names, until));
  return claims;
}

/** @type {(payer: string, height: number) => Promise<Map<string, number>>} */
async function listPredecessors(payer, height) {
  const keys = new Map([[payer, height]]);

  // From that height on, a key is replaced by a change of signers. A later record may be a thief's, and would outlast the change.
  const networks = await getCurrent("network", one => one.signers_from !== undefined);
  const end = Math.min(...networks.map(one => one.signers_from ?? Infinity));
  for (const [successor, until] of keys) {   // also visits the keys that the loop adds
    for (let first = 1, records; !records || records.length === Batch; first += Batch) {
      records = await readClaims(successor, await Promise.all(Array.from({ length: Batch }, (_, at) => recordName(first + at))), until);
      for (const { txid, block } of records) {
        if (!block || block.height >= end) continue;
        const { address, amount } = (await readTransaction(txid)).outputs[1];
        if (amount === 1 && !keys.has(address)) keys.set(address, await findMove(address, successor, block.height));
      }
    }
  }

  keys.delete(payer);
  return keys;
}

/** @type {(address: string, names: string[], until: number) => Promise<Claim[]>} Returns the final claims up to a block. */
async function readClaims(address, names, until) {
  const isGood = (/** @type {import("./claims.js").Funds} */ one) => one.claims && one.height >= until;

  /** @type {import("./claims.js").Funds | undefined} */
  const funds = (await getCurrent(`addresses/${address}/available?names=${names}`, isGood)).find(isGood);
  if (!funds) throw new Error("The node is behind.");
  return funds.claims.filter(({ block }) => block && isFinal(block) && block.height <= until);
}

/** @type {(address: string, successor: string, recorded: number) => Promise<number>} Returns the block that has moved a key's coins. */
async function findMove(address, successor, recorded) {
  let moved = recorded;
  for (let next = `addresses/${address}/history?before=${recorded + MoveWindow + 1}:0&limit=100`; next;) {
    const [page] = await getCurrent(next, one => one.indexed_height >= recorded);
    if (page.isBehind || page.indexed_height < recorded) throw new Error("The node is behind.");
    for (const { height = 0, sent, final, payments } of /** @type {import("./tally.js").Row[]} */ (page.transactions)) {
      if (height < recorded) return moved;
      if (final && sent > 0 && payments?.some(({ to }) => to === successor)) moved = height;
    }

    next = page.next;
  }

  return moved;
}
