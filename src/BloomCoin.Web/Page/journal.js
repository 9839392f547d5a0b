// The orders of the wallet, with their signed transactions. They are in IndexedDB, which can promise that a write is on the disk, and
// which all tabs see at once. localStorage does neither.
import { get } from "./api.js";
import { toHex } from "./bytes.js";

/**
 * @typedef {object} Order Whom to pay.
 * @property {{ address: string, amount: number, reference?: string }[]} payees
 * @property {{ address: string, amount: number }[]} outputs Those of the payees, with the ones that hold references.
 * @property {boolean} [isAll] Whether the only payee gets all coins, in place of its amount.
 * @property {boolean} [isRequest] Whether the payee has asked for this amount with a reference, which is meant to be paid once.
 * @property {number} [refundedBefore] For a refund, the units that had been sent back when it was offered.
 *
 * @typedef {object} Facts
 * @property {string} id
 * @property {string} payer
 * @property {Order} order
 * @property {string} [network] The genesis hash. Orders of version 0.3.0 lack it.
 * @property {number} signedAt In milliseconds since 1970.
 * @property {import("./order.js").Block} [block] Its final block.
 * @property {number} [finalAt] When this browser learned of that block.
 *
 * @typedef {Facts & import("./order.js").Signed} StoredOrder
 */

const Orders = "orders";

/** How long a node may be behind, in milliseconds. */
export const LongestLag = 60_000;

/** @returns {Promise<IDBDatabase>} */
const open = () => new Promise((resolve, reject) => {
  const request = indexedDB.open("bloomcoin", 1);
  request.onupgradeneeded = () => request.result.createObjectStore(Orders, { keyPath: "id" });
  request.onsuccess = () => resolve(request.result);
  request.onerror = () => reject(new Error("This browser does not let the page store payments."));
});

/**
 * Runs a request, and returns its result when it is durable. Each has its own connection: phones close those of pages in the background.
 * @template T
 * @param {(store: IDBObjectStore) => IDBRequest<T>} ask
 * @returns {Promise<T>}
 */
async function transact(ask) {
  const database = await open();
  try {
    const transaction = database.transaction(Orders, "readwrite", { durability: "strict" }), request = ask(transaction.objectStore(Orders));
    return await new Promise((resolve, reject) => {
      transaction.oncomplete = () => resolve(request.result);
      transaction.onabort = () => reject(new Error("This browser could not store the payment."));
    });
  } finally {
    database.close();
  }
}

/** @type {(id: string) => Promise<StoredOrder | undefined>} */
export const read = id => transact(store => store.get(id));

/** @type {(stored: StoredOrder) => Promise<unknown>} */
export const write = stored => transact(store => store.put(stored));

/** @type {(id: string) => Promise<undefined>} */
export const remove = id => transact(store => store.delete(id));

/** @type {<T>(work: () => Promise<T>) => Promise<T>} */
export const exclusively = async work => await navigator.locks.request("bloomcoin.orders", work);

/**
 * Returns the latest payment that has the contents of an order, and the id for the next one. An id is a hash of the contents and a count,
 * so all tabs that show the same order pay it under the same id.
 * @param {string} payer
 * @param {Order} order
 * @returns {Promise<{ latest?: StoredOrder, nextId: string }>}
 */
export async function lookUp(payer, { outputs, isAll = false }) {
  const text = JSON.stringify([payer, isAll, outputs.map(({ address, amount }) => [address, amount])]);
  const hash = toHex(new Uint8Array(await crypto.subtle.digest("SHA-256", new TextEncoder().encode(text)), 0, 16));
  const countOf = (/** @type {StoredOrder} */ { id }) => Number(id.split("_")[1] ?? 0);

  /** @type {StoredOrder[]} */
  const same = (await transact(store => store.getAll(IDBKeyRange.bound(hash, `${hash}~`)))).sort((a, b) => countOf(b) - countOf(a));
  return { latest: (await onThisNetwork(same))[0], nextId: same.length === 0 ? hash : `${hash}_${countOf(same[0]) + 1}` };
}

/**
 * Returns the orders of a key that are not final.
 * @param {string} payer
 */
export async function listUndecided(payer) {
  /** @type {StoredOrder[]} */
  const all = await transact(store => store.getAll());
  return onThisNetwork(all.filter(stored => stored.payer === payer && !stored.block));
}

/**
 * Returns the orders of a key that a node may lack because it is a moment behind: the undecided ones, and those of the last minute.
 * @param {string} payer
 * @param {string | undefined} network The genesis hash.
 */
export async function listRecent(payer, network) {
  /** @type {StoredOrder[]} */
  const all = await transact(store => store.getAll());
  return all.filter(stored => stored.payer === payer && stored.network === network)
    .filter(({ block, signedAt, finalAt = signedAt }) => !block || Math.abs(Date.now() - finalAt) < LongestLag);
}

/**
 * Forgets an order, unless the node has its transaction by now. Only the payer may decide that, because it can still be paid.
 * @param {string} id
 */
export const abandon = id => exclusively(async () => {
  const stored = await read(id);
  if (stored && !await isKnown(stored)) await remove(id);
});

/**
 * Leaves out the orders of other networks that had the same URL. One that names no network is theirs only if it is older than this one.
 * @param {StoredOrder[]} orders
 */
export async function onThisNetwork(orders) {
  if (orders.length === 0) return orders;
  const { genesis, genesis_time: start } = await get("network");
  const isHere = await Promise.all(orders.map(async stored =>
    stored.network ? stored.network === genesis : stored.signedAt >= Date.parse(start) || await isKnown(stored)));
  return orders.filter((_, at) => isHere[at]);
}

/** @param {StoredOrder} stored */
const isKnown = ({ txid }) =>
  get(`transactions/${txid}`).then(() => true, failure => failure.status === 404 ? false : Promise.reject(failure));
