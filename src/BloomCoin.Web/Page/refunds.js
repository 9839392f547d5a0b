// Reads from the history what has been refunded of a payment (spec/payments 4, Refunds).
import { readHistory } from "./history.js";
import { isRefund } from "./marks.js";
import { sumOf } from "./outputs.js";
import { refundedOf, refundFeesSince, refundReference } from "./tally.js";
import { price } from "./values.js";

/** @typedef {import("./marks.js").Order} Order */

/** The most pages in which a payer's refunds are searched, because anybody can lengthen a history. A missed refund offers no payment. */
const MaxPages = 20;

/**
 * Returns why an order is a refund that is not due, or else what refunds have cost since its payment. A refund that the history
 * lacks takes this one's id, so that only one is paid.
 * @param {string} payer
 * @param {Order} order
 * @param {string[]} earlier The txids of the refunds that have the earlier ids.
 * @returns {Promise<{ fault?: string, fees?: number }>}
 */
export async function checkRefund(payer, order, earlier) {
  if (!isRefund(order)) return {};
  const [{ amount, reference }] = order.payees;
  const paymentIn = (/** @type {import("./tally.js").Row} */ row) =>
    row.sent === 0 ? row.payments?.find(({ output }) => refundReference(output) === reference) : undefined;
  const rows = await readHistory(payer, row => paymentIn(row) !== undefined), paid = rows.map(paymentIn).find(Boolean);
  if (!paid) return { fault: "This refunds a payment that your key has not received, as far as this node knows." };
  if (!earlier.every(txid => rows.some(row => row.txid === txid)))
    return { fault: "This node lacks an earlier refund. Reload the page." };
  const refunded = refundedOf(rows, paid.output);
  return order.isAll || refunded + amount > paid.amount || refunded !== (order.refundedBefore ?? refunded)
    ? { fault: `${price(refunded)} of this payment of ${price(paid.amount)} is refunded by now. Go back to see what is left.` }
    : { fees: refundFeesSince(rows, paid.output) };
}

/**
 * Returns the units that the payees of an order have sent back of some final payments, and that are final too.
 * @param {string} payer
 * @param {Order} order
 * @param {import("./earlier.js").Earlier[]} payments
 */
export async function sumRefunds(payer, order, payments) {
  const final = payments.filter(one => one.isFinal), unread = new Set(final.map(one => one.txid));
  if (final.length === 0) return 0n;
  const rows = await readHistory(payer, row => unread.delete(row.txid) && unread.size === 0, MaxPages);
  const isForOne = (/** @type {string} */ reference) => final.some(({ txid, output }) =>
    output ? reference === refundReference(output) : reference.startsWith(refundReference(`${txid}:`)));
  return sumOf(rows.filter(row => row.final && row.sent === 0 && order.payees.some(payee => payee.address === row.other))
    .flatMap(row => row.payments ?? []).filter(({ reference = "" }) => isForOne(reference)));
}
