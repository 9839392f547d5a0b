// Keeps refunds within what was paid, also between devices that share a key and nothing else (spec/payments 4, Refunds).
import { get } from "./api.js";
import { readHistory } from "./history.js";
import { refundedOf, refundReference } from "./tally.js";
import { price } from "./values.js";

/**
 * @typedef {import("./journal.js").Order} Order
 * @typedef {{ output: string, amount: number, height: number, immature: boolean, pending: boolean }} Coin
 */

/** @param {Order} order */
export const isRefund = ({ payees }) => payees.length === 1 && /^Refund [0-9a-f]{12}:\d+$/.test(payees[0].reference ?? "");

/**
 * Returns the coins that an order must spend, or why it is not due. Every refund spends the oldest coin of its key, so two that do not see
 * each other conflict.
 * @param {string} payer
 * @param {Order} order
 * @returns {Promise<{ required?: Coin[], fault?: string }>} Neither of them while that coin cannot be spent.
 */
export async function conditionsOf(payer, order) {
  if (!isRefund(order)) return { required: [] };

  // In this order: a refund that has spent an older coin is then in the history.
  const coin = await findOldestCoin(payer), fault = await findFault(payer, order);
  return { fault, required: coin && !coin.pending && !coin.immature ? [coin] : undefined };
}

/**
 * Returns the units that the payees of a final payment have sent back, and that are final too.
 * @param {import("./journal.js").StoredOrder} paid
 */
export async function sumRefunds({ payer, order, txid }) {
  const rows = await readHistory(payer, row => row.txid === txid);
  return rows.filter(row => row.final && row.sent === 0 && order.payees.some(payee => payee.address === row.other))
    .flatMap(row => row.payments ?? []).filter(({ reference }) => reference?.startsWith(refundReference(`${txid}:`)))
    .reduce((sum, refund) => sum + refund.amount, 0);
}

/**
 * @param {string} payer
 * @param {Order} order
 */
async function findFault(payer, { payees: [{ amount, reference }], isAll, refundedBefore }) {
  const paymentIn = (/** @type {import("./tally.js").Row} */ row) =>
    row.sent === 0 ? row.payments?.find(({ output }) => refundReference(output) === reference) : undefined;
  const rows = await readHistory(payer, row => paymentIn(row) !== undefined), paid = rows.map(paymentIn).find(Boolean);
  if (!paid) return "This refunds a payment that your key has not received.";
  const refunded = refundedOf(rows, paid.output), isDue = !isAll && refunded + amount <= paid.amount;
  return isDue && refunded === (refundedBefore ?? refunded)
    ? undefined
    : `${price(refunded)} of this payment of ${price(paid.amount)} is refunded by now. Go back to see what is left.`;
}

/** @param {string} address */
async function findOldestCoin(address) {
  /** @type {Coin | undefined} */
  let oldest;
  for (let next = `addresses/${address}/unspent?limit=1000`; next;) {
    const page = await get(next);
    for (const coin of page.unspent) if (coin.amount > 0 && coin.height < (oldest?.height ?? Infinity)) oldest = coin;
    next = page.next;
  }

  return oldest;
}
