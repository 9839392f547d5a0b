// Decides which payments raise a doubt about an order, and which buttons the checkout has. Knows nothing of the page or the node.
// A page cannot know whether a payment is a repeat, but the payer can. So a doubt gives the payer two equal buttons, and no advice.
import { purposeOf } from "./earlier.js";
import { isCounted } from "./standing.js";

/**
 * @typedef {import("./earlier.js").Earlier} Earlier
 * @typedef {import("./marks.js").Order} Order
 *
 * @typedef {object} Offer
 * @property {"pay" | "other"} [main] None if the two buttons are equal.
 * @property {"leave" | "cancel" | "settle"} [other] The second answer: to leave, to cancel the order, or to settle an undecided one.
 */

const Hour = 3_600_000;

/**
 * Returns whether an order may repeat a payment to one of its payees.
 * @param {Order} order
 * @param {import("./marks.js").Payee} payee
 * @param {Earlier} payment
 * @param {number} since When the order was begun, or else the present time, in milliseconds since 1970.
 */
export function raisesDoubt(order, payee, payment, since) {
  if (isCounted(order, payment)) return false;

  // A row of a table may have been corrected in any cell but its address.
  if (order.isTable || payment.orderId !== undefined || !payment.isFinal || purposeOf(payment) === purposeOf(payee)) return true;

  // A till that asks for a sale again gives it a new reference.
  return Date.parse(payment.time ?? "") > since - (BigInt(payment.amount) === BigInt(payee.amount) ? Hour : 0);
}

/**
 * @param {Order} order
 * @param {object} facts
 * @param {boolean} [facts.hasDoubt] Whether a payment raises a doubt, or the search for such payments may have missed some.
 * @param {{ isCancelling?: boolean }} [facts.begun] The order itself, if some node may have a transaction of it.
 * @param {{ isCancelling?: boolean }} [facts.undecided] Another order to one of its payees, which can still be paid.
 * @returns {Offer}
 */
export function chooseOffer(order, { hasDoubt, begun, undecided }) {
  if (begun?.isCancelling) return { main: "other", other: "cancel" };
  if (!hasDoubt && !undecided) return { main: "pay" };

  // Leaving does not keep a payment that was begun from being made. But the cancellation of a table also ends its name.
  if (begun) return { other: order.isTable ? "leave" : "cancel" };
  return undecided ? { other: "settle", ...undecided.isCancelling && { main: "other" } } : { other: "leave" };
}
