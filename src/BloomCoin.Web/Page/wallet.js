// /wallet: what a key owns, and the forms to pay. With a payment link after #, the checkout. The key stays in the browser; the node gets
// only signed payments.
import { holdingsOf } from "./address.js";
import { get } from "./api.js";
import { watchAddress } from "./changes.js";
import { Checkout } from "./checkout.js";
import { element, make, replace } from "./dom.js";
import { title } from "./facts.js";
import * as journal from "./journal.js";
import { forget, load, obstacle } from "./keys.js";
import { keySetup, saveKeyButton } from "./keySetup.js";
import { NotPaid } from "./order.js";
import { paying } from "./paying.js";
import { receiving } from "./receiving.js";
import { sentence, verdict } from "./screen.js";
import { send } from "./sending.js";
import { bloom } from "./values.js";

const showOnly = (...children) => replace(element("page"), children);

const terminal = (...children) => make("section", { className: "terminal" }, ...children);

export async function show() {
  document.title = "Wallet · BloomCoin";
  addEventListener("hashchange", () => location.reload());   // a second link must find nothing of the first
  const reason = await obstacle(), key = reason ? undefined : await load();
  await showWanted(location.hash.slice(1), key, reason);
  if (key) watchAddress(key.address);   // only now, so that its first event brings what has changed while the page loaded
}

async function showWanted(wanted, key, reason) {
  const id = /^order=(\w+)$/.exec(wanted)?.[1];
  if (wanted && !id) return showLink(wanted, key, reason);
  if (!key)
    return showOnly(terminal(make("h1", null, "Wallet"), reason ? sentence(reason) : keySetup("To receive and to pay, you need a key.")));
  const found = id && await journal.read(id), [stored] = await journal.onThisNetwork(found ? [found] : []);
  if (stored?.payer !== key.address) return showKey(key);
  const checkout = new Checkout(key);
  checkout.resume(stored);
  showOnly(checkout.element);
}

async function showLink(link, key, reason) {
  try {
    const request = await get(`payment-request?${new URLSearchParams({ to: link })}`);
    if (!key) return showOnly(Checkout.withoutKey(request, reason));
    const checkout = new Checkout(key);
    await checkout.openRequest(request);
    showOnly(checkout.element);
  } catch (failure) {
    showOnly(failure.status === 400
      ? terminal(verdict("undone", "This link cannot be paid"), sentence(failure.message.replace(/^bloom:\S*/i, "The link")),
        make("a", { className: "button", href: "wallet" }, "Open the wallet"))
      : terminal(verdict("unsure", "No connection"), sentence(failure.message),
        make("button", { className: "primary", onclick: () => location.reload() }, "Try again")));
  }
}

async function showKey(key) {
  const [[balance, history], undecided] = await Promise.all([holdingsOf(key.address, true), journal.listUndecided(key.address)]);
  const checkout = new Checkout(key, () => window.history.back());
  addEventListener("popstate", () => {
    checkout.close();
    showOnly(...parts);
  });
  const checkOut = async (order, notes) => {
    window.history.pushState(null, "");   // so that Back leads to the form
    await checkout.open(order, notes).catch(failure => {
      window.history.back();
      throw failure;
    });
    showOnly(checkout.element);
    scrollTo(0, 0);
  };
  const ask = make("a", { className: "button primary", href: "till" }, "Ask for a payment");
  const parts = [
    title("Wallet"), ...undecided.map(continuing),
    make("div", { className: "columns" }, make("div", { className: "stack" }, balance, make("section", null, receiving(key.address, ask))),
      paying(checkOut)),
    history, keeping(key),
  ];
  showOnly(...parts);
}

// Follows a payment that was not final when its page was closed.
function continuing(stored) {
  const payment = `Your payment of ${bloom(stored.amount)}`;
  const state = make("p", { className: "state open" }, `${payment} is not final yet. Do not pay it again. `,
    make("a", { href: `wallet#order=${stored.id}` }, "Show it"));
  send(stored, undefined, () => {}).then(
    () => [state.className, state.textContent] = ["state final", `${payment} is final now.`],
    failure => state.textContent = `${payment} ${failure instanceof NotPaid ? "was not made" : "is not decided"}. ${failure.message}`);
  return make("section", { className: "undecided", role: "status" }, state);
}

function keeping(key) {
  const how = key.unlock ? "encrypted with your password" : "and is not encrypted";
  return make("section", null, make("h2", null, "Your key"),
    make("p", { className: "note" }, `The key is stored in this browser, ${how}. Keep a copy of its file on another device.`),
    make("div", { className: "actions" }, saveKeyButton(key),
      make("button", { type: "button", id: "remove", className: "danger", onclick: () => {
        if (!confirm("Remove the key from this browser? Without a saved file, its coins are lost.")) return;
        forget(key);
        location.reload();
      } }, "Remove from this browser")));
}
