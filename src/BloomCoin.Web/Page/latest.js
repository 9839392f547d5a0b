// The latest payments on the home page.
import { element, make, text } from "./dom.js";
import { pendingBadge } from "./facts.js";
import { rates } from "./flow.js";
import { StillList } from "./stillList.js";
import { addressLink, ago, number, paymentLink, references } from "./values.js";

/**
 * @typedef {{ txid: string, to: string, amount: number, height?: number, time: string, contested?: boolean,
 *   references?: string[] }} Payment
 */

/** The node counts no more pending transactions. */
const MostPending = 1000;

const list = new StillList(/** @type {Element} */ (element("payments")), rowOf, () => rates.payments > 1);

/** @param {{ pending: number, payments: Payment[] }} latest */
export function showPayments({ pending, payments }) {
  text("pending", `${number(pending)}${pending >= MostPending ? "+" : ""}`);
  /** @type {HTMLElement} */ (element("no-payments")).hidden = payments.length > 0;
  list.offer(payments);
}

/** @param {Payment} payment */
function rowOf(payment) {
  return make("li", null,
    paymentLink(payment.txid, payment.amount),
    make("span", null, "to ", addressLink(payment.to)),
    references(payment.references),
    payment.height === undefined ? pendingBadge(payment.contested) : ago(payment.time));
}
