// Shows the payments that a payer reviews before paying.
import { make } from "./dom.js";
import { timeOf } from "./earlier.js";
import { listPayees, MaxAboveButtons } from "./orderView.js";
import { linesOf } from "./review.js";
import { quoted } from "./screen.js";
import { EarlierRequests } from "./standing.js";
import { counted, price } from "./values.js";

/** @typedef {ReturnType<typeof linesOf>} Lines */

/** @param {Lines[0]} line */
function showLine(line) {
  const amount = make("span", { className: "amount" }, price(line.amount));
  if ("count" in line) return [make("span", null, `and ${counted(line.count, "more payment")}`), amount];
  const state = !line.isFinal && make("span", { className: "row-state" }, line.txid ? "not final yet" : "not decided");
  return [make("span", null, timeOf(line)), amount, quoted(line.reference), state];
}

/** @param {Lines} lines */
const listPayments = lines => make("ul", { className: "earlier" }, lines.map(line => make("li", { className: "entry" }, showLine(line))));

/**
 * Returns the rows of a table with the payments to each, or the payments to a single payee, and whether that list is long.
 * @param {import("./marks.js").Order} order
 * @param {import("./review.js").Review} review
 */
export function showReview(order, { accounts }) {
  const lines = accounts.map(account => linesOf(account, order.isTable)), count = lines.flat().length;
  if (order.isTable) {
    const rows = accounts.map(({ payee }, at) => ({ ...payee, more: lines[at].length > 0 && listPayments(lines[at]) }));
    return { isLong: rows.length + count > MaxAboveButtons, list: listPayees(rows) };
  }

  const [{ payee, doubts, others }] = accounts;
  const isOther = (/** @type {import("./earlier.js").Earlier} */ one) => one.txid && one.reference && one.reference !== payee.reference;
  const hasOtherRequest = order.isRequest && [...doubts, ...others].some(isOther);
  return {
    isLong: count > MaxAboveButtons,
    list: count > 0 && make("div", { id: "recent" }, make("h2", null, "Your payments to this payee"), listPayments(lines[0]),
      hasOtherRequest && make("p", { className: "note" }, `Was one for this purchase? ${EarlierRequests}`)),
  };
}
