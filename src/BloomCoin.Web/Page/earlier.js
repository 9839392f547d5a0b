// Says what a key has already paid or sent to the payees of an order. An id cannot say that: it changes with every amount and every row.
import { readHistory } from "./history.js";
import { sumOf } from "./outputs.js";
import { number, price } from "./values.js";

/**
 * @typedef {import("./marks.js").Payee} Payee
 * @typedef {import("./tally.js").Row} Row
 * @typedef {{ txid: string, amount: number | bigint, time?: string, isFinal: boolean }} Earlier
 */

/** How many of the key's newest transactions are searched, and how many of them one request asks for. */
const MaxSearched = 1000, PageSize = 200;

/** @type {Map<string, Row>} The final transactions that were read, newest first. A page has only one key. */
let finals = new Map();

/** @param {Payee} payee Without a reference, only an equal amount shows that the same thing may be meant. */
const purposeOf = ({ address, amount, reference }) => reference ? `${address} for ${reference}` : `${address} ${amount}`;

/**
 * Returns for each payee the payments that have its address and its reference, newest first, pending ones included.
 * @param {string} payer
 * @param {Payee[]} payees
 * @returns {Promise<Earlier[][]>}
 */
export async function findEarlier(payer, payees) {
  let count = 0;
  const fresh = await readHistory(payer, row => finals.has(row.txid) || ++count >= MaxSearched, PageSize);
  const rows = [...new Map([...fresh.map(row => /** @type {const} */ ([row.txid, row])), ...finals]).values()];
  finals = new Map(rows.filter(row => row.final).map(row => [row.txid, row]));

  /** @type {Map<string, Earlier[]>} */
  const found = new Map(payees.map(payee => [purposeOf(payee), []]));
  for (const { txid, time, final = false, payments = [] } of rows.filter(row => row.sent > 0)) {
    for (const { to: address, amount, reference } of payments)
      found.get(purposeOf({ address, amount, reference }))?.push({ txid, amount, time, isFinal: final });
  }

  return payees.map(payee => found.get(purposeOf(payee)) ?? []);
}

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

/**
 * Returns the notice above the button that pays; undefined without earlier payments.
 * @param {Payee[]} payees
 * @param {Earlier[][]} earlier
 */
export function noticeOfEarlier(payees, earlier) {
  const count = earlier.filter(some => some.length > 0).length;
  if (count === 0) return undefined;
  const whom = `To this payee${payees[0].reference ? ", with this reference," : ""}`;
  if (payees.length === 1) return `${whom} you ${describeEarlier(earlier[0])}. This is another payment.`;
  return `You have already paid or sent money for ${number(count)} of these ${number(payees.length)} rows, as the list shows. `
    + "This pays every row in full. To pay only what is missing, go back and change the table.";
}
