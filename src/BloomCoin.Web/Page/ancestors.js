// Reads the transactions on which a payment depends. If one of them is lost, nodes forget it, and only its bytes can prove that.
import { get, getFile } from "./api.js";
import { fromHex, toHex } from "./bytes.js";
import { isFinal } from "./final.js";
import { MaxAncestors } from "./order.js";
import { spentBy, txidOf } from "./payment.js";

/** How often to ask for a transaction that a node lacks. Behind a balancer, each request can reach another node. */
const Attempts = 4;

/**
 * Returns the txids of the transactions whose outputs a transaction spends.
 * @param {string} hex
 */
export const parentsOf = hex => [...new Set(spentBy(fromHex(hex)).map(coin => coin.split(":")[0]))];

/**
 * Returns the bytes of a transaction that some node has.
 * @param {string} txid
 */
export const loadTransaction = txid => askAround(async () => {
  const bytes = new Uint8Array(await (await getFile(`transactions/${txid}/raw`, "application/octet-stream")).arrayBuffer());
  return await txidOf(bytes) === txid ? toHex(bytes) : undefined;   // the rival of other bytes would prove nothing
});

/**
 * Returns the nearest ancestors of a transaction that are not final; undefined if one of them cannot be read.
 * @param {string} hex
 */
export async function readAncestors(hex) {
  /** @type {Record<string, string>} */
  const ancestors = {}, txids = new Set(parentsOf(hex).toReversed());   // pending coins are the last inputs
  let examined = 0;
  for (const txid of txids) {
    if (++examined > MaxAncestors) break;
    const found = await askAround(() => get(`transactions/${txid}`));
    if (found?.transaction?.coinbase || isFinal(found?.block)) continue;
    const bytes = found && await loadTransaction(txid);
    if (!bytes) return undefined;
    ancestors[txid] = bytes;
    for (const parent of parentsOf(bytes)) txids.add(parent);
  }

  return ancestors;
}

/**
 * Returns an answer, or undefined if the nodes that were reached lack it or fail.
 * @template T
 * @param {() => Promise<T>} request
 */
async function askAround(request) {
  for (let attempt = 1; attempt <= Attempts; attempt++) {
    try {
      return await request();
    } catch (failure) {
      const { status, isBehind } = /** @type {import("./api.js").Failure} */ (failure);
      if (status !== 404 && !isBehind) break;
    }
  }

  return undefined;
}
