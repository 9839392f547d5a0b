// Honours the orders that a page without marks has stored in IndexedDB (spec/payments 4). Never creates that database.
import { get, post } from "./api.js";
import { fromHex } from "./bytes.js";
import { isFinal } from "./final.js";
import { hashOf } from "./marks.js";
import { copies, isMalformed, pauses } from "./order.js";
import { sign, spentBy, sweepOf } from "./payment.js";
import { genesis } from "./url.js";

/**
 * @typedef {object} Facts
 * @property {string} [network] The genesis hash. The first format lacks it.
 * @property {number} signedAt In milliseconds since 1970.
 * @property {Version[]} [others] Versions with other fees. All spend the same coins, so one at most becomes final.
 * @property {Record<string, string>} [ancestors] The bytes of its ancestors that were not final, by txid.
 * @property {import("./claims.js").Block} [block] Its final block.
 *
 * @typedef {{ hex: string, txid: string }} Version
 * @typedef {import("./order.js").Wanted & Version & Facts} Entry Its id is a hash of the order, and a count.
 */

const Database = "bloomcoin", Orders = "orders";

/** The payer of an entry that has no bytes. A page without marks waits for that entry for ever, and so signs nothing for its order. */
const Marked = "marked";

/**
 * Runs a request, and returns its result when it is durable; undefined if there is no journal.
 * @template T
 * @param {(store: IDBObjectStore) => IDBRequest<T>} ask
 * @returns {Promise<T | undefined>}
 */
async function transact(ask) {
  if (!(await indexedDB.databases()).some(({ name }) => name === Database)) return undefined;
  return new Promise((resolve, reject) => {
    const opening = indexedDB.open(Database, 1), fail = () => reject(new Error("This browser cannot use its stored payments."));
    opening.onupgradeneeded = () => opening.transaction?.abort();
    opening.onerror = fail;
    opening.onsuccess = () => {
      const transaction = opening.result.transaction(Orders, "readwrite", { durability: "strict" });
      const request = ask(transaction.objectStore(Orders));
      [transaction.oncomplete, transaction.onabort] = [() => resolve(request.result), fail];
      opening.result.close();
    };
  });
}

/** @type {<T>(work: () => Promise<T>) => Promise<T>} Runs work while no page without marks signs. */
const exclusively = async work => await navigator.locks.request("bloomcoin.orders", work);

/** @type {(range?: IDBKeyRange) => Promise<Entry[]>} */
const readAll = async range => await transact(store => store.getAll(range)) ?? [];

/** @param {Entry} entry */
const countOf = ({ id }) => Number(id.split("_")[1] ?? 0);

/** @param {Entry} entry Returns whether the node has its transaction. */
export const isKnown = ({ txid }) =>
  get(`transactions/${txid}`).then(() => true, failure => failure.status === 404 ? false : Promise.reject(failure));

/**
 * Leaves out the entries of other keys, and of other networks that had the same URL.
 * @param {string} payer
 * @param {Entry[]} entries
 */
async function keepOwn(payer, entries) {
  const isOwn = await Promise.all(entries.map(async entry => entry.payer === payer && (entry.network ? entry.network === genesis
    : entry.signedAt >= Date.parse((await get("network")).genesis_time) || await isKnown(entry))));
  return entries.filter((_, at) => isOwn[at]);
}

/** @type {(payer: string, isWanted: (entry: Entry) => boolean) => Promise<Entry[]>} */
export const list = async (payer, isWanted) => keepOwn(payer, (await readAll()).filter(isWanted));

/**
 * Returns the latest stored payment that has the contents of an order.
 * @param {string} payer
 * @param {import("./marks.js").Order} order
 * @returns {Promise<{ latest?: Entry, markId?: string }>} With the id for the entry that closes the order, unless it has one.
 */
export async function find(payer, { outputs, isAll = false }) {
  const hash = await hashOf(JSON.stringify([payer, isAll, outputs.map(({ address, amount }) => [address, amount])]), 16);
  const same = (await readAll(IDBKeyRange.bound(hash, `${hash}~`))).sort((a, b) => countOf(b) - countOf(a)), [top] = same;
  const isClosed = top?.payer === Marked && top.network === genesis;
  return { latest: (await keepOwn(payer, same))[0], markId: isClosed ? undefined : top ? `${hash}_${countOf(top) + 1}` : hash };
}

/**
 * Keeps pages without marks from paying an order. Returns false if one of them has begun it since the payer was asked.
 * @param {import("./order.js").Wanted} wanted
 * @param {Entry | undefined} seen The latest stored payment at that time.
 */
export const close = ({ payer, order, amount }, seen) => exclusively(async () => {
  const { latest, markId: id } = await find(payer, order), entry = { id, payer: Marked, order, amount, network: genesis, signedAt: 0 };
  if (latest && (latest.id !== seen?.id || !latest.block)) return false;
  if (id) await transact(store => store.put({ ...entry, txid: "0".repeat(64), hex: "" }));
  return true;
});

/**
 * Finishes a stored payment with its bytes, or cancels it by spending their coins. It counts as cancelled when it can never be paid.
 * @param {Entry} entry
 * @param {import("./order.js").Means} means
 * @returns {Promise<import("./order.js").Result>}
 */
export async function finish(entry, { signer, cancels, signal, report }) {
  const versions = [entry, ...entry.others ?? []], lost = new Set();
  for (const pause = pauses(); ; await pause()) {
    signal?.throwIfAborted();
    for (const { txid, hex } of versions.filter(one => !lost.has(one.txid))) {
      const found = await get(`transactions/${txid}`).catch(() => undefined);
      report?.(found?.block ? "in_block" : found ? "pending" : "unreachable");
      if (isFinal(found?.block)) {
        await change(entry, (store, stored) => store.put({ ...stored, txid, hex, block: found.block }));
        return { outcome: "paid", claim: { txid, block: found.block } };
      }

      for (let left = found ? 0 : copies(); left > 0 && !lost.has(txid); left--) {
        if (signer && cancels && await spendCoinsOf(hex, signer)) continue;
        if (await isLost(hex, { ...entry.ancestors })) lost.add(txid);
      }
    }

    if (lost.size < versions.length) continue;
    return { outcome: await change(entry, store => store.delete(entry.id)) ? "cancelled" : "open" };
  }
}

/**
 * Changes an entry. Returns false if a page without marks has signed it anew.
 * @param {Entry} entry
 * @param {(store: IDBObjectStore, stored: Entry) => IDBRequest} ask
 */
const change = (entry, ask) => exclusively(async () => {
  const [stored] = await readAll(IDBKeyRange.only(entry.id));
  if (stored?.txid === entry.txid) await transact(store => ask(store, stored));
  return !stored || stored.txid === entry.txid;
});

/**
 * Submits a transaction, and the stored parents that the node lacks. Returns whether the answers prove that it can never be paid.
 * @param {string} hex
 * @param {Record<string, string>} ancestors Each is removed when it is submitted.
 * @returns {Promise<boolean>}
 */
async function isLost(hex, ancestors) {
  const failure = await post("transactions", { hex }).then(() => undefined, failure => failure);
  if (failure && (isMalformed(failure) || isFinal(failure.rival))) return true;
  for (const coin of failure?.cause === "missing_input" ? spentBy(fromHex(hex)) : []) {
    const [txid] = coin.split(":"), parent = ancestors[txid];
    delete ancestors[txid];
    if (parent && await isLost(parent, ancestors)) return true;
  }

  return false;
}

/**
 * Returns the coins of a transaction to their key. Returns false if a node lists none of them, so that something has spent them.
 * @param {string} hex
 * @param {import("./order.js").Signer} signer
 */
async function spendCoinsOf(hex, signer) {
  try {
    const funds = await get(`addresses/${signer.address}/available`), rival = sweepOf(spentBy(fromHex(hex)), funds, signer.address);
    if (!rival) return false;
    await post("transactions", { hex: (await sign(rival, signer, funds.signers)).hex });
  } catch {
    // The next round tries again.
  }

  return true;
}
