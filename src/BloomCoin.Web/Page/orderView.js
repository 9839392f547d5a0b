// Shows the payees of an order, and an order as a whole. The wallet and the search use it.
import { make } from "./dom.js";
import { timeOf } from "./earlier.js";
import { isFinal } from "./final.js";
import { Cancelled } from "./marks.js";
import { sumOf } from "./outputs.js";
import { largeAmount, party, quoted, sentence, ticket, verdict } from "./screen.js";
import { counted, number, price, transactionLink } from "./values.js";

/**
 * @typedef {import("./wholeOrder.js").Whole} Whole
 * @typedef {import("./marks.js").Payee & { state?: string, isWarning?: boolean }} Row
 */

/** The number of payees, and of transactions, that are listed. */
const MaxListed = 1000;

/** @param {Row[]} rows */
export const listPayees = (rows, label = "Payees") => make("ol", { className: "payees", tabIndex: 0, "aria-label": label },
  rows.slice(0, MaxListed).map(({ address, amount, reference, note, state, isWarning }) => make("li", null,
    note && make("bdi", { className: "name" }, note), party(address), make("span", { className: "amount" }, price(amount)),
    quoted(reference), state && make("span", { className: isWarning ? "row-state warning" : "row-state" }, state))),
  rows.length > MaxListed && make("li", null, `and ${number(rows.length - MaxListed)} more`));

/** @param {{ isFinal: boolean } | undefined} payment */
const stateOf = payment => !payment ? "not paid" : payment.isFinal ? "paid" : "not final yet";

/**
 * Returns the tone and the headline of an order, and what can still be done.
 * @param {Whole} whole
 * @param {string} paidHeadline
 * @returns {[import("./screen.js").Tone, string, string]}
 */
function judge({ stage, payments, rows, strangers, due }, paidHeadline) {
  const hasTable = rows.length > 0, headline = (hasTable ? rows.some(Boolean) : payments.length > 0) ? "Partly paid" : "Not paid";
  if (stage === "unused") return ["unsure", "Not known", "This node has no transaction of this order any more. Another node may have one."];
  if (stage === "pending") return ["pending", "Not final yet", "The node holds a transaction of this order, which is not final yet."];
  if (stage === "open" && hasTable && !due) {
    return ["short", headline, "This name was begun with other rows, or with another sequence of them. Enter that table to finish it. "
      + "Or cancel its rest; this page then shows what is still due."];
  }

  if (stage === "open") return ["short", headline, "The rest can still be paid, with the same table and name, or be cancelled."];
  if (hasTable && rows.every(Boolean)) return ["sent", paidHeadline, "It is final. To pay the same table again, give it another name."];
  if (strangers.length > 0) {
    return ["undone", headline, "This name has paid amounts that the table does not have, so it pays nothing more. "
      + "Put only what is still due into a table with another name."];
  }

  if (stage === "complete" && !hasTable) return ["sent", paidHeadline, "It is final."];
  if (payments.length === 0 && stage === "ended") return ["undone", "Cancelled", "Nothing was paid under this id."];
  return ["short", headline, stage === "ended" && !hasTable
    ? "The rest was cancelled. With the same table and name, the wallet offers the rows that are not paid."
    : "The other rows are not paid, unless you pay them now."];
}

/**
 * @param {Whole} whole
 * @param {import("./marks.js").Order} [table] The one with which the order was read.
 */
export function showWhole(whole, table, paidHeadline = "Paid") {
  const { id, claims, payments, rows, strangers } = whole, [tone, headline, words] = judge(whole, paidHeadline);
  const [paid, coming] = [true, false].map(wanted => payments.filter(one => one.isFinal === wanted));
  const instead = (/** @type {import("./marks.js").Payee} */ { address, reference }) =>
    strangers.filter(one => one.address === address && one.reference === reference);
  const unpaid = table?.payees.filter((payee, at) => !rows[at] && instead(payee).length === 0) ?? [];
  const total = (/** @type {{ amount: number }[]} */ some) =>
    some.length > 0 && `${price(sumOf(some))} to ${counted(some.length, "payee")}`;
  const withState = (/** @type {import("./wholeOrder.js").Payment} */ payment) => ({ ...payment, state: stateOf(payment) });
  const listed = table?.payees.map((payee, at) => {
    const others = rows[at] ? [] : instead(payee);
    return { ...payee, state: others.length > 0 ? `gets ${price(sumOf(others))} instead` : stateOf(rows[at]), isWarning: !rows[at] };
  }) ?? payments.map(withState);
  const links = claims.slice(0, MaxListed).map(({ txid, digest, block }) => make("div", null,
    make("span", { className: "note" }, `${digest === Cancelled ? "cancellation " : ""}${isFinal(block) ? "" : "not final "}`),
    transactionLink(txid)));
  return [
    verdict(tone, headline, paid.length > 0 && largeAmount(sumOf(paid)), sentence(words)),
    ticket([["Order id", quoted(id)], ["Begun", timeOf(claims[0]?.block ?? {})],
      ["Paid", total(paid)], ["Not final yet", total(coming)], ["Not paid", total(unpaid)],
      [claims.length === 1 ? "Transaction" : "Transactions", make("div", { id: "claims" }, links)]]),
    listed.length > 0 && listPayees(listed),
    strangers.length > 0 && make("h2", null, "Not in this table"),
    strangers.length > 0 && listPayees(strangers.map(withState), "Payments that are not in this table"),
  ];
}
