// Keeps refunds within what was paid, also between devices that share a key and nothing else (spec/payments 4, Refunds).
import { getCurrent } from "./api.js";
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
 * @returns {Promise<{ required?: Coin[], fault?: string }>} Neither of them while that coin cannot be spent, or the nodes disagree.
 */
export async function conditionsOf(payer, order) {
  if (!isRefund(order)) return { required: [] };

  // A refund that has spent an older coin must be in the history. So that must not be from an older chain than the coins.
  const { coins, height } = await listCoins(payer), [{ amount, reference }] = order.payees;
  const paymentIn = (/** @type {import("./tally.js").Row} */ row) =>
    row.sent === 0 ? row.payments?.find(({ output }) => refundReference(output) === reference) : undefined;
  const rows = await readHistory(payer, row => paymentIn(row) !== undefined, page => !page.isBehind && page.indexed_height >= height);
  const row = rows.find(paymentIn), paid = row && paymentIn(row), txids = new Set(rows.map(({ txid }) => txid));

  // A sealer that is cut off can reach the same height with a block of its own.
  const isOtherChain = coins.some(coin => coin.height > (row?.height ?? Infinity) && !txids.has(coin.output.split(":")[0]));
  if (rows.isOutdated || isOtherChain) return {};
  if (!paid) return { fault: "This refunds a payment that your key has not received." };
  const refunded = refundedOf(rows, paid.output);
  if (order.isAll || refunded + amount > paid.amount || refunded !== (order.refundedBefore ?? refunded))
    return { fault: `${price(refunded)} of this payment of ${price(paid.amount)} is refunded by now. Go back to see what is left.` };
  const [oldest] = coins.sort((a, b) => a.height - b.height);
  return { required: oldest && !oldest.pending && !oldest.immature ? [oldest] : undefined };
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
 * Returns the coins of an address on the chain, and the highest tip at which some were listed.
 * @param {string} address
 */
async function listCoins(address) {
  /** @type {Coin[]} */
  const coins = [];
  let height = 0;
  for (let next = `addresses/${address}/unspent?limit=1000`; next;) {
    const [page] = await getCurrent(next, () => false);   // nothing in a list shows that it is old, so the newest of several counts
    coins.push(...page.unspent.filter((/** @type {Coin} */ coin) => coin.amount > 0));
    [height, next] = [Math.max(height, page.height), page.next];
  }

  return { coins, height };
}
