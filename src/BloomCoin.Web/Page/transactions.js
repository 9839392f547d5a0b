// A transaction as a card: who pays on the left, who is paid on the right.
import { make } from "./dom.js";
import { addressLink, bloom, paymentLink, references, transactionLink } from "./values.js";

// Shows up to a number of inputs and outputs each. The heading is left out on the page of the transaction itself.
export function transactionCard(transaction, most, hasHeading = true) {
  const { txid, inputs, outputs, coinbase, fee } = transaction;
  return make("article", { className: "transaction" },
    hasHeading && make("h3", null, transactionLink(txid), make("span", { className: "note" }, coinbase ? "reward" : fee === undefined ? "" : `fee ${bloom(fee)}`)),
    make("div", { className: "flow" },
      make("ul", { "aria-label": "from" }, coinbase
        ? make("li", null, make("span", { className: "note" }, "new coins, and the fees of the block"))
        : inputs.length === 0 ? make("li", null, make("span", { className: "note" }, "coins that exist from the start of the network"))
        : sides(inputs, most, input => [
          input.address ? addressLink(input.address) : "unknown",
          input.amount === undefined ? transactionLink(input.output.split(":")[0]) : paymentLink(input.output.split(":")[0], input.amount),
        ])),
      make("ul", { "aria-label": "to" }, sides(withoutTexts(outputs.slice(markOf(transaction) ? 1 : 0)), most, output => [
        make("span", null, addressLink(output.address), output.change && make("span", { className: "note" }, " change")),
        make("span", { className: "amount" }, bloom(output.amount)),
        references(output.reference && [output.reference]),
      ]))));
}

// Returns the name and digest of the order that a transaction pays, if its first output holds them.
export const markOf = ({ coinbase, inputs, outputs: [first, second] }) =>
  !coinbase && inputs.length > 0 && first?.amount === 0 && second?.amount > 0 ? first.address : undefined;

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
