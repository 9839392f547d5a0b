// Decides what the checkout says of a request, from three figures: asked, paid and refunded. Knows nothing of the page or the node.
import { describeEarlier } from "./earlier.js";
import { isRefund, withAmount } from "./marks.js";
import { sumOf } from "./outputs.js";
import { price } from "./values.js";

/**
 * @typedef {import("./earlier.js").Earlier} Earlier
 * @typedef {import("./marks.js").Order} Order
 * @typedef {"unpaid" | "partly_paid" | "paid" | "partly_refunded" | "refunded"} State
 *
 * @typedef {object} Standing
 * @property {import("./screen.js").Tone} tone
 * @property {string} headline
 * @property {bigint} amount The large figure below the headline.
 * @property {string} words
 * @property {{ label: string, order: Order, isAdvised: boolean }} [rest] The offer to pay what is due.
 * @property {string} [again] The label of the offer to pay the whole order once more.
 */

/** The digits by which a request for a rest names a payment that is already counted. */
export const CountedDigits = 8;

/**
 * Returns the state of a request, the units that the payee has kept, and those that are due.
 * @param {bigint} asked
 * @param {bigint} paid
 * @param {bigint} refunded
 * @returns {{ state: State, kept: bigint, due: bigint }}
 */
function standingOf(asked, paid, refunded) {
  const kept = paid > refunded ? paid - refunded : 0n, due = asked > kept ? asked - kept : 0n;
  const state = paid === 0n ? "unpaid" : kept === 0n ? "refunded" : due === 0n ? "paid" : refunded > 0n ? "partly_refunded" : "partly_paid";
  return { state, kept, due };
}

/**
 * Returns whether a payment was known when the amount of an order was fixed, so that it does not pay that amount.
 * @type {(order: Order, payment: { txid: string }) => boolean}
 */
export const isCounted = (order, { txid }) => order.counted?.includes(txid.slice(0, CountedDigits)) === true;

/** @type {(order: Order, payments: Earlier[]) => Order} Returns the same order, for which some payments are counted already. */
export const counting = (order, payments) =>
  ({ ...order, counted: [...order.counted ?? [], ...payments.map(({ txid }) => txid.slice(0, CountedDigits))] });

/**
 * Returns the contents of the screen for the payments of an order.
 * @param {Order} order
 * @param {Earlier[]} payments Pending ones included, so that no offer pays their amounts again.
 * @param {bigint} refunded What the payee has sent back of them, and is final.
 * @param {object} [occasion]
 * @param {boolean} [occasion.isNew] Whether this screen has just made the payment.
 * @param {boolean} [occasion.isTooLate] Whether the payer has tried to cancel it.
 * @returns {Standing}
 */
export function describeStanding(order, payments, refunded, { isNew = false, isTooLate = false } = {}) {
  // The id of a refund, or of all coins, does not fix the amount.
  const paid = sumOf(payments), asked = order.isAll || isRefund(order) ? paid : sumOf(order.payees);
  const { state, kept, due } = standingOf(asked, paid, refunded), isFinal = payments.every(one => one.isFinal);
  const story = `You ${describeEarlier(payments)}.${refunded > 0n ? ` ${price(refunded)} of it was sent back to you.` : ""}`;
  const plain = isTooLate ? "It was too late to cancel. The payment is final." : "It is final. The payee sees it on their own screen.";

  /** @type {Record<State, [import("./screen.js").Tone, string, bigint, string]>} */
  const screens = {
    unpaid: ["unsure", "Not known", 0n, "This node no longer has your payment. Another node may have it."],
    partly_paid: ["short", "Partly paid", kept, isFinal ? `${price(kept)} of ${price(asked)} is paid.` : story],
    paid: ["sent", `You ${isRefund(order) ? "refunded" : "paid"}${isNew ? "" : " before"}`, kept,
      payments.length === 1 && isFinal && refunded === 0n ? plain : story],
    partly_refunded: ["refunded", "Partly refunded", refunded, story],
    refunded: ["refunded", "Refunded", refunded, story],
  };
  const [tone, headline, amount, words] = screens[state];
  const mayPay = !isNew && !isRefund(order) && !order.isTable, hasRest = mayPay && due > 0n && due < asked;

  // The rest has the id that the till's code for the rest has, so all devices pay it once.
  const rest = hasRest ? counting({ ...withAmount(order, Number(due)), id: undefined }, payments) : undefined;
  return {
    ...isFinal ? { tone, headline, amount } : { tone: "pending", headline: "Not final yet", amount: kept },
    words,
    rest: rest && { label: `Pay the other ${price(due)}`, order: rest, isAdvised: state === "partly_paid" },
    again: !mayPay ? undefined : hasRest ? `Pay ${price(asked)} more` : "Pay this again",
  };
}
