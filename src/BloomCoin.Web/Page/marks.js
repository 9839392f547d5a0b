// The ids of orders, and the marks by which the chain accepts each id once (spec/payments 4).
import { toHex } from "./bytes.js";

/**
 * @typedef {{ address: string, amount: number }} Output
 *
 * @typedef {object} Order Whom to pay.
 * @property {{ address: string, amount: number, reference?: string }[]} payees
 * @property {Output[]} outputs Those of the payees, with the ones that hold references.
 * @property {string} [id] The id of its first payment.
 * @property {boolean} [isAll] Whether the only payee gets all coins, in place of its amount.
 * @property {boolean} [isTable]
 * @property {boolean} [isRequest] Whether the payee has asked for this amount with a reference, which is meant to be paid once.
 * @property {number} [refundedBefore] For a refund, the units that had been sent back when it was offered.
 */

/** The digest of a cancellation. */
export const Cancelled = "0".repeat(32);

/** The most outputs that the payees of one part may have. */
const MaxOutputs = 200;

const encode = (/** @type {string} */ text) => new TextEncoder().encode(text);

/** @type {(text: string, length: number) => Promise<string>} Returns the first bytes of the SHA-256, as hexadecimal digits. */
export const hashOf = async (text, length) => toHex(new Uint8Array(await crypto.subtle.digest("SHA-256", encode(text))).slice(0, length));

/** @param {Order} order */
const linesOf = ({ payees, isAll }) =>
  payees.map(({ address, amount, reference }) => `${address.toLowerCase()} ${isAll ? "all" : amount} ${reference ?? ""}\n`);

/** @param {string} id */
export const nameOf = (id, part = 0) => hashOf(`bloom order ${part} ${id.trim().normalize("NFC")}`, 16);

/** @param {Order} order */
export const digestOf = async order => await hashOf(linesOf(order).join(""), 14) + partsOf(order).length.toString(16).padStart(4, "0");

/**
 * Returns the outputs of each transaction of an order.
 * @param {Order} order
 */
export function partsOf({ outputs }) {
  /** @type {Output[][]} */
  const payees = [], /** @type {Output[][]} */ parts = [[]];
  for (const output of outputs) {
    if (output.amount > 0) payees.push([]);
    payees[payees.length - 1].push(output);
  }

  for (const payee of payees) {
    if (parts[parts.length - 1].length + payee.length > MaxOutputs) parts.push([]);
    parts[parts.length - 1].push(...payee);
  }

  return parts;
}

/** @param {Order} order */
export const isRefund = ({ payees }) => payees.length === 1 && /^Refund [0-9a-f]{12}:\d+$/.test(payees[0].reference ?? "");

/** @param {Order} order */
export const hasOwnId = order => Boolean(order.isTable || order.payees[0].reference);

/**
 * Returns the id that every wallet derives for a refund, a table or a payment with a reference. Any other order gets a random one.
 * @param {Order} order
 */
export async function idOf(order) {
  if (isRefund(order)) return `${order.payees[0].reference}`;
  if (!hasOwnId(order)) return `pay-${toHex(crypto.getRandomValues(new Uint8Array(8)))}`;
  const byBytes = linesOf(order).map(line => [toHex(encode(line)), line]).sort(([one], [other]) => one < other ? -1 : 1);
  return `order-${await hashOf(byBytes.map(([, line]) => line).join(""), 16)}`;
}

/** @type {(id: string, count: number) => string} Returns the id of a payment that is made again on purpose. The first has the count 1. */
export const repeated = (id, count) => count === 1 ? id : `${id}#${count}`;
