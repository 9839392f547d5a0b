// Shows the payees of an order, and an order as a whole. The wallet and the search use it.
import { make } from "./dom.js";
import { timeOf } from "./earlier.js";
import { isFinal } from "./final.js";
import { Cancelled } from "./marks.js";
import { describeOrder } from "./orderState.js";
import { sumOf } from "./outputs.js";
import { largeAmount, party, quoted, sentence, ticket, verdict } from "./screen.js";
import { number, price, transactionLink } from "./values.js";

/**
 * @typedef {import("./wholeOrder.js").Whole} Whole
 * @typedef {import("./orderState.js").Row} Row
 */

/** The number of payees, and of transactions, that are listed. */
const MaxListed = 1000;

/** The most lines of a list that stands above the buttons of a screen. A longer one would push them off a phone. */
export const MaxAboveButtons = 3;

/** @param {Row[]} rows */
export const listPayees = rows => make("ol", { className: "payees", "aria-label": "Payees" },
  rows.slice(0, MaxListed).map(({ address, amount, reference, note, isUnchecked, state, isWarning, more }) => make("li", null,
    note && make("bdi", { className: "name" }, note), party(address, isUnchecked), make("span", { className: "amount" }, price(amount)),
    quoted(reference), state && make("span", { className: isWarning ? "row-state warning" : "row-state" }, state), more)),
  rows.length > MaxListed && make("li", null, `and ${number(rows.length - MaxListed)} more`));

/**
 * @param {Whole} whole
 * @param {import("./screen.js").Child[]} actions
 * @param {import("./orderState.js").OrderState} state
 */
export function showWhole(whole, actions, { tone, headline, words, totals, rows } = describeOrder(whole, [], "Paid")) {
  const { id, claims, payments } = whole, paid = payments.filter(one => one.isFinal);
  const links = claims.slice(0, MaxListed).map(({ txid, digest, block }) => make("div", null,
    make("span", { className: "note" }, `${digest === Cancelled ? "cancellation " : ""}${isFinal(block) ? "" : "not final "}`),
    transactionLink(txid)));
  const list = rows.length > 0 && listPayees(rows), isLong = rows.length > MaxAboveButtons;
  return [
    verdict(tone, headline, paid.length > 0 && largeAmount(sumOf(paid)), sentence(words)),
    ticket([["Order id", quoted(id)], ["Begun", timeOf(claims[0]?.block ?? {})], ...totals]),
    !isLong && list, ...actions,
    ticket([[claims.length === 1 ? "Transaction" : "Transactions", make("div", { id: "claims" }, links)]]), isLong && list,
  ];
}
