// A transaction as a card: who pays on the left, who is paid on the right.
import { make } from "./dom.js";
import { isCancellation, isChangeOfSigners, markOf, payeesOf } from "./outputs.js";
import { describeSigners, listKeys, RecordAt } from "./signers.js";
import { addressLink, bloom, paymentLink, references, transactionLink } from "./values.js";

// Shows up to a number of inputs and outputs each. The heading is left out on the page of the transaction itself.
export function transactionCard(transaction, most, hasHeading = true) {
  const { txid, inputs, outputs, coinbase, fee } = transaction, payees = new Set(payeesOf(transaction));
  const record = transaction.new_signers, others = record ? outputs.toSpliced(RecordAt, 1 + record.keys.length) : outputs;
  const shown = withoutTexts(others.slice(markOf(transaction) ? 1 : 0));
  return make("article", { className: "transaction" },
    hasHeading && make("h3", null, transactionLink(txid), make("span", { className: "note" },
      coinbase ? "reward" : [kindOf(transaction), fee !== undefined && `fee ${bloom(fee)}`].filter(Boolean).join(", "))),
    make("div", { className: "flow" },
      make("ul", { "aria-label": "from" }, coinbase
        ? make("li", null, make("span", { className: "note" }, "new coins, and the fees of the block"))
        : inputs.length === 0 ? make("li", null, make("span", { className: "note" }, "coins that exist from the start of the network"))
        : sides(inputs, most, input => [
          input.address ? addressLink(input.address) : "unknown",
          input.amount === undefined ? transactionLink(input.output.split(":")[0]) : paymentLink(input.output.split(":")[0], input.amount),
        ])),
      make("ul", { "aria-label": "to" }, sides(shown, most, output => output.amount === 0 ? [
        make("span", { className: "note", title: output.address }, "32 bytes of data, which pay nobody"),
      ] : [
        make("span", null, addressLink(output.address), !payees.has(output) && make("span", { className: "note" }, " change")),
        make("span", { className: "amount" }, bloom(output.amount)),
        references(output.reference && [output.reference]),
      ]))),
    record && make("div", { className: "record" }, `Change of signers: ${describeSigners(record)}`, listKeys(record, true)));
}

// Names a transaction that pays nobody else; undefined for a payment.
export const kindOf = transaction =>
  isCancellation(transaction) ? "Cancellation of an order" : isChangeOfSigners(transaction) ? "Change of signers" : undefined;

// Leaves out the outputs of amount 0 that hold the reference of the output before them.
function withoutTexts(outputs) {
  let isText = false;
  return outputs.filter(({ amount, reference }) => {
    isText = amount === 0 && isText;
    if (isText) return false;
    isText = reference !== undefined;
    return true;
  });
}

const sides = (all, most, show) => [
  ...all.slice(0, most).map(one => make("li", null, show(one))),
  all.length > most && make("li", { className: "note" }, `and ${all.length - most} more`),
];
