// The ids of orders, and the marks by which the chain accepts each id once (spec/payments 4).
import { toHex } from "./bytes.js";

/**
 * @typedef {{ address: string, amount: number }} Output
 * @typedef {Output & { reference?: string, note?: string, isUnchecked?: boolean }} Payee The note has the other cells of a table's row,
 * such as a name. An address is unchecked if the payer has given it without its check letters.
 *
 * @typedef {object} Order Whom to pay.
 * @property {Payee[]} payees
 * @property {Output[]} outputs Those of the payees, with the ones that hold references.
 * @property {string} [id] The id of its first payment. That of a table is the name which a person has given it.
 * @property {Order} [table] The table of which this order pays the rest.
 * @property {boolean} [isAll] Whether the only payee gets all coins, in place of its amount.
 * @property {boolean} [isTable]
 * @property {boolean} [isRequest] Whether the payee has asked for this amount with a reference, which is meant to be paid once.
 * @property {string[]} [counted] The first digits of the txids that were counted when this amount was asked as the rest.
 * @property {number} [refundedBefore] For a refund, the units that had been sent back when it was offered.
 */

/** The digest of a cancellation. */
export const Cancelled = "0".repeat(32);

/** The most outputs that the payees of one part may have, and the most UTF-16 units of an id. */
const MaxOutputs = 200, MaxIdLength = 200;

/** The letters that are composed: those of Latin, modern Greek, Cyrillic, kana and Hangul. */
const Composed = /^[\u00c0-\u0233\u0386-\u03ce\u0400-\u04f9\u1e00-\u1ef9\u304c-\u30fe\uac00-\ud7a3]$/;

const encode = (/** @type {string} */ text) => new TextEncoder().encode(text);

/** @type {(text: string, length: number) => Promise<string>} Returns the first bytes of the SHA-256, as hexadecimal digits. */
export const hashOf = async (text, length) => toHex(new Uint8Array(await crypto.subtle.digest("SHA-256", encode(text))).slice(0, length));

/** @param {Payee} payee */
export const lineOf = ({ address, amount, reference }, isAll = false) =>
  `${address.toLowerCase()} ${isAll ? "all" : amount} ${reference ?? ""}\n`;

/** @param {Order} order */
const linesOf = ({ payees, isAll }) => payees.map(payee => lineOf(payee, isAll));

/**
 * Returns what a person has typed as every wallet reads it. String.trim and full NFC would give some ids another name.
 * @param {string} typed
 */
export function normalise(typed) {
  const trim = (/** @type {string} */ text) => text.replace(/^\p{White_Space}+|\p{White_Space}+$/gu, "");
  const letters = [];
  for (const next of trim(trim(typed).replace(/^\ufeff+|\ufeff+$/g, ""))) {
    const last = /** @type {string} */ (letters.at(-1) ?? ""), whole = (last + next).normalize("NFC");
    const joins = last && Composed.test(whole) && last.normalize("NFC") === last && whole.normalize("NFD") === last.normalize("NFD") + next;
    if (joins) letters[letters.length - 1] = whole;
    else letters.push(next);
  }

  return letters.join("");
}

/** @param {string} id Returns why nobody may pay or cancel under an id; undefined if that is allowed. */
export const findIdFault = id => id.startsWith("bloom:") ? 'An id must not begin with "bloom:".'
  : /[\ufffd\p{Surrogate}]/u.test(id) ? "This id has a damaged letter, so it cannot be told from others." : undefined;

/**
 * Returns the id in a field; undefined if the field is blank.
 * @param {string} typed
 */
export function parseId(typed) {
  if (typed.length > MaxIdLength) throw new Error(`An id has at most ${MaxIdLength} characters.`);
  const id = normalise(typed), fault = findIdFault(id);
  if (fault) throw new Error(fault);
  return id || undefined;
}

/** @param {string} id A normalised one. */
export const nameOf = (id, part = 0) => hashOf(`bloom order ${part} ${id}`, 16);

/** @param {Order} order */
export const digestOf = async order => await hashOf(linesOf(order).join(""), 14) + partsOf(order).length.toString(16).padStart(4, "0");

/** @param {string} digest Returns the number of parts that it names; 0 for a cancellation. */
export const countParts = digest => parseInt(digest.slice(-4), 16);

/** @param {Order} order Returns each payee with its outputs. */
function rowsOf({ payees, outputs }) {
  /** @type {Order[]} */
  const rows = [];
  for (const output of outputs) {
    if (output.amount > 0) rows.push({ payees: [payees[rows.length]], outputs: [] });
    rows[rows.length - 1].outputs.push(output);
  }

  return rows;
}

/** @type {(some: Order[]) => Order} */
export const join = some => ({ payees: some.flatMap(one => one.payees), outputs: some.flatMap(one => one.outputs) });

/**
 * Returns the payees and outputs of each transaction of an order.
 * @param {Order} order
 */
export function partsOf(order) {
  const parts = [join([])];
  for (const { payees, outputs } of rowsOf(order)) {
    if (parts[parts.length - 1].outputs.length + outputs.length > MaxOutputs) parts.push(join([]));
    parts[parts.length - 1].payees.push(...payees);
    parts[parts.length - 1].outputs.push(...outputs);
  }

  return parts;
}

/** @param {Order[]} rows Sorts rows by the bytes of their lines. */
const sorted = rows => rows.map(row => ({ row, bytes: toHex(encode(lineOf(row.payees[0]))) }))
  .sort((one, other) => one.bytes < other.bytes ? -1 : Number(one.bytes > other.bytes)).map(({ row }) => row);

/**
 * Returns the order that pays some rows of a table. They are sorted, so that every sequence of the table has the same rest.
 * @param {Order} table
 * @param {(at: number) => boolean} isDue
 * @returns {Order}
 */
export const restOf = (table, isDue) => ({ ...join(sorted(rowsOf(table).filter((_, at) => isDue(at)))), isTable: true, table });

/** @type {(order: Order, amount: number) => Order} Returns an order of one payee with another amount. */
export const withAmount = ({ payees: [payee], outputs: [first, ...texts], ...order }, amount) =>
  ({ ...order, payees: [{ ...payee, amount }], outputs: [{ ...first, amount }, ...texts] });

/** @type {(id: string, count: number) => string} Returns the id that pays the rest of an order. The order itself has the count 0. */
export const restId = (id, count) => count === 0 ? id : `${id}#rest${count}`;

/** @param {{ payees: { reference?: string }[] }} order */
export const isRefund = ({ payees }) => payees.length === 1 && /^Refund [0-9a-f]{12}:\d+$/.test(payees[0].reference ?? "");

/** @param {Order} order */
export const hasOwnId = order => Boolean(order.isTable || order.payees[0].reference);

/**
 * Returns the id that every wallet derives for a refund or a payment with a reference. Any other order gets a random one. A table is only
 * continued under this id, and never begun.
 * @param {Order} order
 */
export async function idOf(order) {
  if (isRefund(order)) return `${order.payees[0].reference}`;
  if (!hasOwnId(order)) return `pay-${toHex(crypto.getRandomValues(new Uint8Array(8)))}`;
  return `order-${await hashOf(linesOf({ ...order, ...join(sorted(rowsOf(order))) }).join(""), 16)}`;
}

/** @type {(id: string, count: number) => string} Returns the id of a payment that is made again on purpose. The first has the count 1. */
export const repeated = (id, count) => count === 1 ? id : `${id}#${count}`;
