// /tx/{txid}: one transaction, pending or in a block.
import { element, make, replace } from "./dom.js";
import { facts, title } from "./facts.js";
import { isFinal } from "./final.js";
import { getFromAny, lookUp, progressOf } from "./knowledge.js";
import { on } from "./live.js";
import { payeesOf, sumOf } from "./outputs.js";
import { receiptButton } from "./screen.js";
import { listKeys } from "./signers.js";
import { kindOf, transactionCard } from "./transactions.js";
import { ago, blockLink, bloom, number } from "./values.js";

const MostSides = 1000;

/** The states of a transaction that is in no block. Only a final rival would prove that it is not paid. */
const Words = {
  pending: "Pending: waits for the next block.",
  contested: "Contested: another transaction spends the same coins, and only one of them can be in a block.",
  missing: "Not known: this node does not have the transaction any more. Another node may still have it.",
  unknown: "Not known: this node is behind, and does not have the transaction.",
};

export async function show(txid) {
  const found = await getFromAny(`transactions/${txid}`), { transaction } = found;
  const isStart = !transaction.coinbase && transaction.inputs.length === 0, signedBy = make("div", { id: "signed-by" });
  replace(element("page"), [
    title(kindOf(transaction)
      ?? `${transaction.coinbase ? "Reward" : isStart ? "Allocation" : "Payment"} of ${bloom(sumOf(payeesOf(transaction)))}`),
    make("section", null,
      stateOf(txid, found, signedBy),
      transactionCard(transaction, MostSides, false),
      !transaction.coinbase && !isStart && make("p", { className: "note" }, "A payment spends whole amounts that the payer has received. What is left returns as change.")),
    make("section", null, facts([
      ["Transaction id", make("span", { className: "hash whole" }, transaction.txid)],
      ["Time", ago(found.block?.time ?? found.received)],
      ["Signed by", transaction.inputs.length === 0 ? undefined : signedBy],
      ["Fee", transaction.fee === undefined ? undefined : bloom(transaction.fee), "Goes to the miner of the block."],
      ["Size", `${number(transaction.bytes)} bytes`],
    ])),
  ]);
}

const keysOf = ({ inputs }) => [...new Set(inputs.map(input => input.signer).filter(Boolean))];

// An element that says whether a transaction is pending, in a block or final. It follows the node until the transaction is final.
// It also fills the list of the keys that have signed, because a block may have the transaction with other signatures.
function stateOf(txid, found, signedBy) {
  const shown = make("p", { className: "state", role: "status" }), actions = make("div", { className: "actions" });
  let known = { state: progressOf(found), found };
  const update = () => {
    const block = known.found?.block;
    shown.className = `state ${isFinal(block) ? "final" : "open"}`;
    replace(shown, !block ? [Words[known.state]]
      : ["In block ", blockLink(block.height), !block.confirmations ? "." : isFinal(block) ? ", final." : ", not final yet."]);
    if (known.found) replace(signedBy, [listKeys({ keys: keysOf(known.found.transaction) }, true)]);
    if (block?.height > 0 && isFinal(block)) replace(actions, [receiptButton(txid, payeesOf(found.transaction).length)]);
  };
  const follow = async () => {
    const told = known.state !== "final" && await lookUp(txid);
    if (known.state === "final") return;   // also if an earlier question is answered later
    known = told;
    update();
  };
  update();
  on("blocks", follow);
  on("payments", follow);   // a pending payment can become contested
  return make("div", { className: "heading" }, shown, actions);
}
