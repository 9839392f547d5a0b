// Says what a key has already paid or sent to the payees of an order. An id cannot say that: it changes with every amount and every row.
import { readPages } from "./history.js";
import { sumOf } from "./outputs.js";
import { price } from "./values.js";

/**
 * @typedef {import("./marks.js").Order} Order
 * @typedef {import("./marks.js").Payee} Payee
 * @typedef {import("./tally.js").Row} Row
 *
 * @typedef {object} Earlier
 * @property {string} [txid] Missing for a payment that this browser has sent, and that the node lacks.
 * @property {string} [orderId] Only if this browser has sent it, and has not seen its end.
 * @property {string} address
 * @property {number | bigint} amount
 * @property {boolean} isFinal
 * @property {string} [time]
 * @property {string} [output] Missing for a payment that was found by its id.
 * @property {string} [reference]
 */

/** How many of the key's newest payments are searched, and how many of them one request asks for. */
const MaxSearched = 1000, PageSize = 200;

/** The most requests of one search. The node passes over up to 5 000 received transactions for each. */
const MaxPages = 20;

/** @type {Map<string, Row>} The final transactions that were read, newest first. A page has only one key. */
let finals = new Map();

/** Whether a search has ended before it reached the key's first transaction, or those that were read before. */
let hasGap = false;

/** @param {Payee | Earlier} payee Without a reference, only an equal amount shows that the same thing may be meant. */
export const purposeOf = ({ address, amount, reference }) => reference ? `${address} for ${reference}` : `${address} ${amount}`;

/**
 * Searches what the key has sent, pending transactions included. With a limit, it says why it may have missed some.
 * @param {string} payer
 * @returns {Promise<{ rows: Row[], now: number, limit?: string }>}
 */
export async function search(payer) {
  let count = 0;
  const known = finals, isKnown = (/** @type {Row} */ row) => known.has(row.txid);
  const { rows: fresh, hasOlder, lacksNewest, now } = await readPages(`addresses/${payer}/history?sent=true&limit=${PageSize}`,
    row => isKnown(row) || (row.sent > 0 && ++count >= MaxSearched), MaxPages);
  hasGap ||= hasOlder && !fresh.some(isKnown);
  const rows = [...new Map([...fresh.map(row => /** @type {const} */ ([row.txid, row])), ...finals]).values()];
  finals = new Map(rows.filter(row => row.final).map(row => [row.txid, row]));
  const limit = hasGap ? "Your history is too long for this page to search, so you may have paid this before."
    : lacksNewest ? "This node cannot list all your latest payments now, so you may have paid this before." : undefined;

  // A block can be dated ahead of the node's clock, and its payments must not count as later than this search.
  return { rows, now: rows.reduce((latest, row) => Math.max(latest, Date.parse(row.time ?? "") || 0), now), limit };
}

/**
 * Returns for each payee the payments to its address, newest first.
 * @param {Row[]} rows Newest first.
 * @param {Payee[]} payees
 * @param {(string | undefined)[]} own The txids that are left out.
 * @returns {Earlier[][]}
 */
export function findPayments(rows, payees, own = []) {
  /** @type {Map<string, Earlier[]>} */
  const paid = new Map(payees.map(({ address }) => [address, []]));
  for (const { txid, time, final = false, payments = [] } of rows.filter(row => row.sent > 0 && !own.includes(row.txid))) {
    for (const { to: address, ...payment } of payments) paid.get(address)?.push({ ...payment, address, txid, time, isFinal: final });
  }

  return payees.map(payee => paid.get(payee.address) ?? []);
}

/** @type {(rows: Row[], order: Order) => Earlier[]} Returns the payments with the address and the purpose of an order's first payee. */
export const findEarlier = (rows, { payees: [payee] }) => findPayments(rows, [payee])[0].filter(one => purposeOf(one) === purposeOf(payee));

/** @type {(some: Earlier[], others: Earlier[]) => Earlier[]} */
export const except = (some, others) => {
  const txids = new Set(others.map(one => one.txid));
  return some.filter(one => !txids.has(one.txid));
};

/**
 * Adds the final payments that a search lacks, because they are too old for it or a predecessor has made them.
 * @type {(found: Earlier[], known: Earlier[]) => Earlier[]}
 */
export const withFinal = (found, known) => [...found, ...except(known.filter(one => one.isFinal), found)];

/** @param {{ time?: string }} paid */
export const timeOf = ({ time }) => time && new Date(time).toLocaleString("en", { dateStyle: "medium", timeStyle: "short" });

/**
 * Returns a phrase such as "paid 5 SHOP on Jan 5, 2027, 2:10 PM"; undefined without payments.
 * @param {Earlier[]} earlier
 */
export function describeEarlier(earlier) {
  const [paid, sent] = [true, false].map(wanted => earlier.filter(one => one.isFinal === wanted));
  return [
    paid.length > 0 && `paid ${price(sumOf(paid))}${paid.length > 1 ? ` in ${paid.length} payments, the last` : ""} on ${timeOf(paid[0])}`,
    sent.length > 0 && `sent ${price(sumOf(sent))}, which is not final yet`,
  ].filter(Boolean).join(", and ") || undefined;
}
