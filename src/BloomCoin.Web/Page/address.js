// /address/{address}: its balance and its history.
import { format } from "./addressText.js";
import { get, getCurrent } from "./api.js";
import { onChange, watchAddress } from "./changes.js";
import { element, make, patch, replace } from "./dom.js";
import { columns, pendingBadge, title } from "./facts.js";
import { List } from "./list.js";
import { isRefund } from "./marks.js";
import { isCancellation, readTransaction } from "./outputs.js";
import { refundButton } from "./receiving.js";
import { fileLink } from "./screen.js";
import { describeSigners, listKeys } from "./signers.js";
import { netOf, refundedOf, refundFeesOf } from "./tally.js";
import { addressLink, ago, blockLink, bloom, number, references, transactionLink } from "./values.js";

const PageSize = 25;

export async function show(address) {
  const signing = make("div", { id: "signers" });
  const [balance, history, , isUsed] = await holdingsOf(address, false, ({ signers }) => patch(signing, !signers
    ? [make("p", { className: "note" }, "This address is a public key. Whoever has its private key can spend what it has received.")]
    : [make("p", { className: "note" },
      `The signers were set in block ${number(signers.height)}. A payment needs ${describeSigners(signers)}:`),
      listKeys(signers, true)]));
  watchAddress(address);

  // Check letters would make a mistyped address look right, so an address that the chain does not know stays as it was typed.
  const text = isUsed ? format(address.toLowerCase()) : address;
  replace(element("page"), [
    title("Address"),
    make("div", { className: "columns" },
      make("section", null, make("p", { className: "hash whole" }, text), signing), balance),
    history,
  ]);
}

// The balance and the history of an address, which follow the chain. The wallet shows them too, with what its owner can pay with now.
// Calls a function with each answer about the balance, and also returns the first one, and whether the address has a history.
export async function holdingsOf(address, isOwn, showMore) {
  const balance = make("section", { className: "balance" }), rows = make("tbody"), empty = make("p", { className: "empty" }, "No payments yet.");
  const more = make("button", { type: "button", className: "more" }, "Show older payments");
  const path = `addresses/${address}/statement.csv?comma=${(0.5).toLocaleString().includes(",")}`;
  const table = fileLink("Save as a table", path, "text/csv", `bloom-${address.slice(0, 8).toLowerCase()}-statement.csv`);
  table.id = "table";
  const list = new List(rows, more, "transactions", "txid", one => row(remember(one), isOwn));
  const update = async () => {
    const readFunds = () => isOwn && get(`addresses/${address}/available`).catch(unlessOutdated);
    const [page, ...read] =
      await Promise.all([get(`addresses/${address}/history?limit=${PageSize}`), get(`addresses/${address}`), readFunds()]);

    // A block can come between the reads, and the balance must count each payment that the history shows in a block.
    const hasAll = ({ height }) => page.transactions.every(one => (one.height ?? 0) <= height);
    const [held, funds] = hasAll(read[0]) ? read : [(await getCurrent(`addresses/${address}`, hasAll))[0], await readFunds()];
    replace(balance, [
      make("h2", null, "Balance"), make("p", { className: "figure" }, bloom(held.total)),
      held.immature > 0 && make("p", { className: "note" }, `${bloom(held.immature)} are rewards less than 7 blocks old, which cannot be spent yet.`),
      funds && funds.available !== held.total && make("p", { className: "note", id: "available" }, `${bloom(funds.available)} can be spent now.`),
    ]);
    showMore(held);
    empty.hidden = page.transactions.length > 0;
    table.hidden = !empty.hidden;
    page.transactions.forEach(remember);
    const shown = page.transactions.filter((one, index) => one.height !== undefined || index < PageSize);   // the newest pending ones
    // So that a row changes with its refund.
    list.update({ ...page, transactions: shown.map(one => ({ ...one, left: leftOf(one) })) });
    return held;
  };
  const first = await update();
  onChange(update);
  return [balance, make("section", null, make("div", { className: "heading" }, make("h2", null, "History"), table),
    make("table", { className: "history" },
      columns(["amount", "from or to", "age", "block", "transaction"]), rows), empty, more), first, empty.hidden];
}

// A node that is not current does not claim that nothing can be spent. The page says so, and still shows the history.
const unlessOutdated = failure => failure.status === 503 ? false : Promise.reject(failure);

const MaxReferences = 3;

// The transactions that were loaded, by txid. A refund is newer than its payment, and so it is loaded first.
const loaded = new Map();

function remember(transaction) {
  loaded.set(transaction.txid, transaction);
  return transaction;
}

// Names a transaction that pays nobody else. Only its mark says whether it is a cancellation.
function purposeOf(txid) {
  const label = make("span", { className: "note purpose" });
  readTransaction(txid).then(one => label.textContent = isCancellation(one) ? "cancellation of an order" : "to itself", () => undefined);
  return label;
}

// Returns what has not been refunded of each payment of a transaction.
function leftOf({ payments = [] }) {
  const rows = [...loaded.values()];
  return payments.slice(0, MaxReferences)
    .map(({ output, amount }) => netOf({ amount, refunded: refundedOf(rows, output), refundFees: refundFeesOf(rows, output) }));
}

function row(transaction, isOwn) {
  const { txid, height, final, time, received, sent, fee = 0, coinbase, contested, other, payments } = transaction;
  const { and_others: andOthers, references: texts, signers } = transaction;
  const change = BigInt(received) - BigInt(sent) + BigInt(fee), more = texts?.length - MaxReferences;
  const isRefundable = isOwn && final && sent === 0 && other && !andOthers && payments?.length <= MaxReferences;
  const refunds = isRefundable && leftOf(transaction).map((left, i) => isRefund({ payees: [payments[i]] }) ? undefined
    : left <= 0 ? make("span", { className: "note refund" }, "refunded")
    : refundButton(left === received ? "Refund" : `Refund ${bloom(left)}`,
      { payer: other, output: payments[i].output, refunded: payments[i].amount - left }, left));
  return make("tr", null,
    make("td", { className: change > 0 ? "amount received" : "amount" },
      `${change < 0 ? "−" : change > 0 ? "+" : ""}${bloom(change < 0 ? -change : change)}`,
      coinbase && make("span", { className: "note" }, " reward"), fee > 0 && make("span", { className: "note fee" }, `fee ${bloom(fee)}`)),
    make("td", null, other && [sent > 0 ? "to " : "from ", addressLink(other), andOthers && " and others"],
      signers ? make("div", { className: "purpose" }, `change of signers: ${describeSigners(signers)}`, listKeys(signers))
      : sent > 0 && payments?.length === 0 && purposeOf(txid),
      references(texts?.slice(0, MaxReferences)), more > 0 && make("span", { className: "note" }, `and ${more} more`)),
    make("td", null, ago(time)),
    make("td", null, height === undefined ? pendingBadge(contested)
      : [blockLink(height), make("span", { className: final ? "final" : "note" }, final ? " final" : " not final yet")]),
    make("td", null, transactionLink(txid), refunds));
}
