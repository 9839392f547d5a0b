// Chooses the checkout's screen for an order, and its main button. Knows nothing of the page or the node.
// A page knows only what its key has paid, and never what is owed. So any sign of an earlier payment takes the main button from paying.
import { purposeOf } from "./earlier.js";
import { isCounted } from "./standing.js";

/**
 * @typedef {import("./marks.js").Order} Order
 *
 * @typedef {object} Facts
 * @property {import("./earlier.js").Earlier[]} earlier What the key has paid or sent for the same purposes, under other ids.
 * @property {Order[]} [undecided] The other orders that this browser has sent. They can still be paid, although the node may lack them.
 * @property {boolean} [isCutShort] Whether the search for earlier payments may have missed some.
 * @property {boolean} [isBegun] Whether some node may have a transaction of the order itself.
 * @property {boolean} [isAgain] Whether the payer has seen the earlier payments, and wants to pay all the same.
 *
 * @typedef {object} Offer
 * @property {"ask" | "standing"} screen The standing says what the key has paid, and has no button that signs.
 * @property {"pay" | "cancel" | "leave"} main
 */

/**
 * @param {Order} order
 * @param {Facts} facts
 * @returns {Offer}
 */
export function chooseOffer(order, { earlier, undecided = [], isCutShort = false, isBegun = false, isAgain = false }) {
  const isAnswered = order.isRequest && !isBegun && !isAgain && earlier.some(one => !isCounted(order, one));
  if (isAnswered) return { screen: "standing", main: "leave" };

  // A payment that was begun can still be made, so leaving does not keep it from being the second one.
  if (isBegun && !order.isTable && earlier.length > 0) return { screen: "ask", main: "cancel" };
  const mayRepeat = earlier.length > 0 || isCutShort || undecided.some(other => overlaps(order, other));
  return { screen: "ask", main: mayRepeat ? "leave" : "pay" };
}

/** @type {(order: Order, other: Order) => boolean} A row of a table may have been corrected in any cell but its address. */
function overlaps(order, other) {
  const keyOf = order.isTable ? (/** @type {import("./marks.js").Payee} */ payee) => payee.address : purposeOf;
  const keys = new Set(order.payees.map(keyOf));
  return other.payees.some(payee => keys.has(keyOf(payee)));
}
