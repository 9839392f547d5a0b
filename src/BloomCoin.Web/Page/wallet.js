// /wallet: what a key owns, and the forms to pay. With a payment link after #, the checkout. The key stays in the browser; the node gets
// only signed payments.
import { holdingsOf } from "./address.js";
import { get } from "./api.js";
import { watchAddress } from "./changes.js";
import { Checkout } from "./checkout.js";
import { element, make, replace } from "./dom.js";
import { title } from "./facts.js";
import { forget, load, obstacle } from "./keys.js";
import { keySetup, saveKeyButton } from "./keySetup.js";
import * as oldJournal from "./oldJournal.js";
import { paying } from "./paying.js";
import { receiving } from "./receiving.js";
import { finishRekey, forgetRekey, rekeying } from "./rekey.js";
import { sentence, verdict } from "./screen.js";
import { findKeyFault } from "./signers.js";
import { listRemembered, listUndecided, notice } from "./undecided.js";

const showOnly = (...children) => replace(element("page"), children);

const terminal = (...children) => make("section", { className: "terminal" }, ...children);

export async function show() {
  document.title = "Wallet · BloomCoin";
  addEventListener("hashchange", () => location.reload());   // a second link must find nothing of the first
  const reason = await obstacle(), key = reason ? undefined : await load();
  if (key && await finishRekey(key).catch(() => false)) return location.reload();
  await showWanted(location.hash.slice(1), key, reason);
  if (key) watchAddress(key.address);   // only now, so that its first event brings what has changed while the page loaded
}

async function showWanted(wanted, key, reason) {
  const id = wanted.startsWith("order=") && new URLSearchParams(wanted).get("order");
  if (wanted && !id) return showLink(wanted, key, reason);
  if (!key)
    return showOnly(terminal(make("h1", null, "Wallet"), reason ? sentence(reason) : keySetup("To receive and to pay, you need a key.")));
  const known = id ? [...listRemembered(key.address), history.state, ...await oldJournal.list(key.address, one => one.id === id)] : [];
  const begun = known.find(one => one?.id === id && one.payer === key.address);
  if (!id) return showKey(key);
  const checkout = new Checkout(key);
  if (begun) checkout.resume(begun);
  else if (!await checkout.openId(id)) return showKey(key);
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
  const powerless = make("p", { className: "state open" });
  const banner = make("section", { id: "powerless", className: "undecided" }, powerless);
  const showSigners = ({ signers }) => banner.hidden = !(powerless.textContent = findKeyFault(key, signers) ?? "");
  const [[balance, history, held], undecided] = await Promise.all([holdingsOf(key.address, true, showSigners), listUndecided(key.address)]);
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
    title("Wallet"), banner, ...undecided.map(one => notice(one)),
    make("div", { className: "columns" }, make("div", { className: "stack" }, balance, make("section", null, receiving(key.address, ask))),
      paying(checkOut)),
    history, keeping(key, held),
  ];
  showOnly(...parts);
}

function keeping(key, held) {
  const how = key.unlock ? "encrypted with your password" : "and is not encrypted";
  return make("section", null, make("h2", null, "Your key"),
    make("p", { className: "note" }, `The key is stored in this browser, ${how}. Keep a copy of its file on another device.`),
    make("div", { className: "actions" }, saveKeyButton(key),
      make("button", { type: "button", id: "remove", className: "danger", onclick: () => {
        if (!confirm("Remove the key from this browser? Without a saved file, its coins are lost.")) return;
        forget(key);
        forgetRekey(key);
        location.reload();
      } }, "Remove from this browser")),
    rekeying(key, held));
}
