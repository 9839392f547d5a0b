// /address/{address}: its balance and its history.
import { format } from "./addressText.js";
import { get } from "./api.js";
import { element, make, replace } from "./dom.js";
import { isFinal, pendingBadge, title } from "./facts.js";
import { List } from "./list.js";
import { on } from "./live.js";
import { addressLink, ago, blockLink, bloom, references, transactionLink } from "./values.js";

const PageSize = 25;

let newest = [];   // the newest blocks of the chain

// Returns whether a block is final; undefined if nobody has said so, or if the network has no sealers.
function isFinalAt(height) {
  const sealed = newest.filter(block => block.confirmations), last = sealed.find(block => isFinal(block.confirmations));
  return last ? height <= last.height : height >= sealed.at(-1)?.height ? false : undefined;
}

export async function show(address) {
  const [balance, history] = await holdingsOf(address);
  replace(element("page"), [
    title("Address"),
    make("div", { className: "columns" }, make("section", null, make("p", { className: "hash whole" }, format(address.toLowerCase())),
      make("p", { className: "note" }, "An address is a public key. Whoever has its private key can spend what it has received.")), balance),
    history,
  ]);
}

// The balance and the history of an address, which follow the chain. The wallet shows them too, with what its owner can pay with now.
export async function holdingsOf(address, isOwn = false) {
  const balance = make("section", { className: "balance" }), rows = make("tbody"), empty = make("p", { className: "empty" }, "No payments yet.");
  const more = make("button", { type: "button", className: "more" }, "Show older payments");
  const table = make("a", { id: "table", download: "", href: `api/v1/addresses/${address}/history.csv?comma=${(0.5).toLocaleString().includes(",")}` }, "Save as a table");
  const list = new List(rows, more, "transactions", "txid", row);
  const update = async () => {
    const [held, page, funds] = await Promise.all([
      get(`addresses/${address}`), get(`addresses/${address}/history?limit=${PageSize}`), isOwn && get(`addresses/${address}/available`)]);
    replace(balance, [
      make("h2", null, "Balance"), make("p", { className: "figure" }, bloom(held.total)),
      held.immature > 0 && make("p", { className: "note" }, `${bloom(held.immature)} are rewards less than 7 blocks old, which cannot be spent yet.`),
      funds && funds.available !== held.total && make("p", { className: "note", id: "available" }, `${bloom(funds.available)} can be spent now.`),
    ]);
    empty.hidden = page.transactions.length > 0;
    table.hidden = !empty.hidden;
    list.update({ ...page, transactions: page.transactions.map(payment => ({ ...payment, final: isFinalAt(payment.height) })) });   // so that a row changes when its block becomes final
  };
  await update();
  on("blocks", blocks => {
    newest = blocks;
    return update();
  });
  on("payments", update);
  return [balance, make("section", null, make("div", { className: "heading" }, make("h2", null, "History"), table),
    make("table", { className: "history" },
      make("thead", null, make("tr", null, ["amount", "from or to", "age", "block", "transaction"].map(name => make("th", { scope: "col" }, name)))), rows), empty, more)];
}

const finality = final => final === undefined ? undefined : make("span", { className: final ? "final" : "note" }, final ? " final" : " not final yet");

function row({ txid, height, time, received, sent, coinbase, contested, other, and_others: andOthers, references: texts }) {
  const change = BigInt(received) - BigInt(sent);
  return make("tr", null,
    make("td", { className: change < 0 ? "amount" : "amount received" }, `${change < 0 ? "−" : "+"}${bloom(change < 0 ? -change : change)}`, coinbase && make("span", { className: "note" }, " reward")),
    make("td", null, other && [sent > 0 ? "to " : "from ", addressLink(other), andOthers && " and others"], references(texts)),
    make("td", null, ago(time)),
    make("td", null, height === undefined ? pendingBadge(contested) : [blockLink(height), finality(isFinalAt(height))]),
    make("td", null, transactionLink(txid)));
}
