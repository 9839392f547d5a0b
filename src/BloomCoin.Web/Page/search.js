// /search?q=: goes to the page of what was found, or shows an order.
import { onChange, watchAddress } from "./changes.js";
import { element, make, replace } from "./dom.js";
import { load } from "./keys.js";
import { getFromAny } from "./knowledge.js";
import { normalise } from "./marks.js";
import { showWhole } from "./orderView.js";
import { fragmentOf } from "./undecided.js";
import { parameter } from "./url.js";
import { addressLink } from "./values.js";
import { readWhole } from "./wholeOrder.js";

const pages = { block: "block", transaction: "tx", address: "address" };

export async function show() {
  const wanted = (parameter("q") ?? "").trim();
  document.querySelector("header input").value = wanted;
  const found = await getFromAny(`search?q=${encodeURIComponent(wanted)}`).catch(failure => showOrder(wanted, failure));
  if (!found) return;
  const { kind, id, height } = found;
  if (kind === "peer") return location.replace(`peer/${encodeURIComponent(id)}`);
  location.replace(`${pages[kind]}/${kind === "block" && wanted.length < id.length ? height : id}`);   // a block keeps its name
}

// An id belongs to a key: to the address before it, or else to the key of this browser's wallet.
async function showOrder(wanted, failure) {
  const [, named, typed = wanted] = /^\p{Cf}*(?:0x)?((?:[0-9a-f]\p{Cf}*){64})\s+(.+)$/iu.exec(wanted) ?? [];
  if (![400, 404].includes(failure.status) || (!isSecureContext && !named)) throw failure;
  if (!isSecureContext) {   // the look-up needs the browser's SHA-256
    throw Object.assign(new Error("Your browser can look up an order only on pages of this machine and on pages with HTTPS. "
      + "Open this page as http://localhost or over HTTPS, or run bloom order."), { status: 400 });
  }

  const own = (await load())?.address, payer = named ? visible(named).toLowerCase() : own;
  if (!payer) throw failure;

  let isBehind;

  // Chat programs add invisible characters, but an id can have some of its own.
  for (const id of new Set([typed, typed.replace(/^\p{Cf}+|\p{Cf}+$/gu, ""), visible(typed)].map(normalise))) {
    const whole = await readWhole(payer, id);
    if (whole.stage !== "unused") return follow(payer, whole, payer === own);
    isBehind = whole.isBehind;
  }

  const unknown = new Error(`This node knows no payment of that key with the id ${typed}. Capital and small letters differ in an id.`);
  throw named ? Object.assign(unknown, { status: 404, isBehind }) : failure;
}

const visible = text => text.replace(/\p{Cf}/gu, "");

function follow(payer, first, isOwn) {
  const isOpen = ({ stage }) => stage === "open" || stage === "pending";
  const draw = whole => replace(element("page"), [make("section", { className: "terminal", id: "order" }, ...showWhole(whole, [
    make("p", { className: "note" }, "An order of ", addressLink(payer)),
    isOwn && isOpen(whole) && make("a", { className: "button", href: `wallet#${fragmentOf(whole)}` }, "Open it in the wallet")]))]);
  document.title = `Order ${first.id} · BloomCoin`;
  draw(first);
  if (!isOpen(first)) return;
  watchAddress(payer);
  onChange(async () => draw(await readWhole(payer, first.id)));
}
