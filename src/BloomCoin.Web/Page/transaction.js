// /tx/{txid}: one transaction, pending or in a block.
import { get } from "./api.js";
import { element, make, replace } from "./dom.js";
import { facts, title } from "./facts.js";
import { isFinal } from "./final.js";
import { on } from "./live.js";
import { receiptButton } from "./screen.js";
import { transactionCard } from "./transactions.js";
import { ago, blockLink, bloom, number } from "./values.js";

const MostSides = 1000;

export async function show(txid) {
  const found = await get(`transactions/${txid}`), { transaction } = found;
  const paid = transaction.outputs.filter(output => !output.change).reduce((sum, output) => sum + BigInt(output.amount), 0n);
  const isStart = !transaction.coinbase && transaction.inputs.length === 0;
  replace(element("page"), [
    title(`${transaction.coinbase ? "Reward" : isStart ? "Allocation" : "Payment"} of ${bloom(paid)}`),
    make("section", null,
      stateOf(txid, found),
      transactionCard(transaction, MostSides, false),
      !transaction.coinbase && !isStart && make("p", { className: "note" }, "A payment spends whole amounts that the payer has received. What is left returns as change.")),
    make("section", null, facts([
      ["Transaction id", make("span", { className: "hash whole" }, transaction.txid)],
      ["Time", ago(found.block?.time ?? found.received)],
      ["Fee", transaction.fee === undefined ? undefined : bloom(transaction.fee), "Goes to the miner of the block."],
      ["Size", `${number(transaction.bytes)} bytes`],
    ])),
  ]);
}

// An element that says whether a transaction is pending, in a block or final. It follows the node until the transaction is final.
function stateOf(txid, found) {
  const shown = make("p", { className: "state", role: "status" }), actions = make("div", { className: "actions" });
  const update = ({ block, contested, isGone }) => {
    shown.className = `state ${isFinal(block) ? "final" : "open"}`;
    replace(shown, isGone ? ["Not paid: this transaction is neither pending nor in a block any more."]
      : contested ? ["Contested: another transaction spends the same coins, and only one of them can be in a block."]
      : !block ? ["Pending: waits for the next block."]
      : ["In block ", blockLink(block.height), !block.confirmations ? "." : isFinal(block) ? ", final." : ", not final yet."]);
    if (block?.height > 0 && isFinal(block)) replace(actions, [receiptButton(txid)]);
  };
  const follow = async () => {
    if (isFinal(found.block)) return;
    found = await get(`transactions/${txid}`).catch(failure => failure.status === 404 ? { isGone: true } : Promise.reject(failure));
    update(found);
  };
  update(found);
  on("blocks", follow);
  on("payments", follow);   // a pending payment can become contested
  return make("div", { className: "heading" }, shown, actions);
}
