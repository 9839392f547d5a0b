// Decides what the checkout says of a request, from three figures: asked, paid by this key, and refunded to it. Other keys may have paid
// too, so it never says what is due. Knows nothing of the page or the node.
import { describeEarlier } from "./earlier.js";
import { isRefund } from "./marks.js";
import { sumOf } from "./outputs.js";
import { price } from "./values.js";

/**
 * @typedef {import("./earlier.js").Earlier} Earlier
 * @typedef {import("./marks.js").Order} Order
 * @typedef {"unpaid" | "less" | "paid" | "refunded"} State
 *
 * @typedef {object} Standing
 * @property {import("./screen.js").Tone} tone
 * @property {string} headline
 * @property {bigint} amount The large figure below the headline.
 * @property {string} words
 * @property {string} [again] The label of the offer to pay the whole order once more.
 */

/** Says how a payment settles a sale for which a till has asked again, with another reference. */
export const EarlierRequests = 'Give the payee its reference: a till finds it under "Earlier requests".';

/** The digits by which a request for a rest names a payment that is already counted. */
export const CountedDigits = 8;

/**
 * Returns whether a payment was known when the amount of an order was fixed, so that it does not pay that amount.
 * @type {(order: Order, payment: { txid?: string }) => boolean}
 */
export const isCounted = (order, { txid = "" }) => order.counted?.includes(txid.slice(0, CountedDigits)) === true;

/** @type {(order: Order, payments: Earlier[]) => Order} Returns the same order, for which some payments are counted already. */
export const counting = (order, payments) =>
  ({ ...order, counted: [...order.counted ?? [], ...payments.flatMap(({ txid }) => txid?.slice(0, CountedDigits) ?? [])] });

/**
 * Returns the contents of the screen for the payments of an order.
 * @param {Order} order
 * @param {Earlier[]} payments Pending ones included.
 * @param {bigint} refunded What the payee has sent back of them, and is final.
 * @param {object} [occasion]
 * @param {boolean} [occasion.isNew] Whether this screen has just made the payment.
 * @param {boolean} [occasion.isTooLate] Whether the payer has tried to cancel it.
 * @returns {Standing}
 */
export function describeStanding(order, payments, refunded, { isNew = false, isTooLate = false } = {}) {
  // The id of a refund, or of all coins, does not fix the amount.
  const paid = sumOf(payments), asked = order.isAll || isRefund(order) ? paid : sumOf(order.payees);
  const kept = paid > refunded ? paid - refunded : 0n, isFinal = payments.every(one => one.isFinal);

  /** @type {State} A refund is not called partial, because the payee may have taken fees from it that the payer cannot see. */
  const state = paid === 0n ? "unpaid" : kept >= asked ? "paid" : refunded > 0n ? "refunded" : "less";
  const story = `You ${describeEarlier(payments)}.${refunded > 0n ? ` ${price(refunded)} of it was sent back to you.` : ""}`;
  const plain = isTooLate ? `It was too late to cancel. The payment is final.${order.isRequest ? ` ${EarlierRequests}` : ""}`
    : "It is final. The payee sees it on their own screen.";

  /** @type {Record<State, [import("./screen.js").Tone, string, bigint, string]>} */
  const screens = {
    unpaid: ["unsure", "Not known", 0n, "This node no longer has your payment. Another node may have it."],
    less: ["short", "You have paid", kept, `${story} The request is for ${price(asked)}, and others may have paid too. `
      + "Only the payee knows whether anything is due."],
    paid: ["sent", `You ${isRefund(order) ? "refunded" : "paid"}${isNew ? "" : " before"}`, kept,
      payments.length === 1 && isFinal && refunded === 0n ? plain : story],
    refunded: ["refunded", "Refunded", refunded, story],
  };
  const [tone, headline, amount, words] = screens[state];
  const mayPay = !isNew && !isRefund(order) && !order.isTable;
  return {
    ...isFinal ? { tone, headline, amount } : { tone: "pending", headline: "Not final yet", amount: kept },
    words,
    again: !mayPay ? undefined : state === "less" ? `Pay ${price(asked)} more` : "Pay this again",
  };
}
