// /wallet: what a key owns, and the forms to pay. With a payment link after #, the checkout. The key stays in the browser; the node gets
// only signed payments.
import { holdingsOf } from "./address.js";
import { get } from "./api.js";
import { watchAddress } from "./changes.js";
import { askUnchecked, hasLetters } from "./checkLetters.js";
import { Checkout } from "./checkout.js";
import { element, make, replace } from "./dom.js";
import { title } from "./facts.js";
import { followKey, forget, load, obstacle } from "./keys.js";
import { keySetup, saveKeyButton } from "./keySetup.js";
import { otherSigners, warnOfKey } from "./keyState.js";
import * as oldJournal from "./oldJournal.js";
import { paying } from "./paying.js";
import { receiving } from "./receiving.js";
import { findBegun, finishRekey, forgetRekey, rekeyed, rekeying } from "./rekey.js";
import { sentence, verdict } from "./screen.js";
import { listKeys } from "./signers.js";
import { findWanted, listUndecided, notice } from "./undecided.js";

const showOnly = (...children) => replace(element("page"), children);

const terminal = (...children) => make("section", { className: "terminal" }, ...children);

export async function show() {
  document.title = "Wallet · BloomCoin";
  addEventListener("hashchange", () => location.reload());   // a second link must find nothing of the first
  const reason = await obstacle(), key = reason ? undefined : await load();
  if (key) followKey();
  if (key && await finishRekey(key).catch(() => false)) return location.reload();
  await showWanted(location.hash.slice(1), key, reason);
  if (key) watchAddress(key.address);   // only now, so that its first event brings what has changed while the page loaded
}

async function showWanted(wanted, key, reason) {
  const id = wanted.startsWith("order=") && new URLSearchParams(wanted).get("order");
  if (wanted && !id) return showLink(wanted, key, reason);
  if (!key)
    return showOnly(terminal(make("h1", null, "Wallet"), reason ? sentence(reason) : keySetup("To receive and to pay, you need a key.")));
  if (!id) return showKey(key);
  const begun = findWanted(key.address, id) ?? (await oldJournal.list(key.address, one => one.id === id))[0];
  const checkout = new Checkout(key);
  if (begun) checkout.resume(begun);
  else if (!await checkout.openId(id)) return showKey(key);
  showOnly(checkout.element);
}

async function showLink(link, key, reason, isAdmitted = false) {
  try {
    const request = await get(`payment-request?${new URLSearchParams({ to: link })}`);
    request.isUnchecked = !hasLetters(link, request.address);
    if (request.isUnchecked && !isAdmitted) {
      return showOnly(terminal(verdict("unsure", "This address is not checked"),
        askUnchecked(request.address, () => showLink(link, key, reason, true)),
        make("a", { className: "button quiet", href: "wallet" }, "Open the wallet")));
    }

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
  const news = make("div", { id: "news" }), others = make("div", { id: "others" });
  const removal = make("button", { type: "button", id: "remove", className: "danger", onclick: () => remove(key) });
  let signers;
  const showSigners = (held = { signers }) => {
    signers = held.signers;
    const begun = findBegun(key), keys = otherSigners(key, signers);
    banner.hidden = !(powerless.textContent = warnOfKey(key, signers, begun?.publicKey) ?? "");
    removal.textContent = begun ? "Remove both keys from this browser" : "Remove from this browser";
    replace(news, [rekeyed(key, signers)]);
    replace(others, banner.hidden && keys.length > 0
      ? [make("p", { className: "note" }, "Each of these other keys can also spend your coins:"), listKeys({ keys }, true)] : []);
  };
  const follow = held => {
    showSigners(held);

    // The next change of the address, or the next visit, repeats a look-up that fails.
    if (findBegun(key)) finishRekey(key).then(isMade => isMade ? location.reload() : showSigners(), () => undefined);
  };
  const [[balance, history, held], undecided] = await Promise.all([holdingsOf(key.address, true, follow), listUndecided(key.address)]);
  addEventListener("storage", () => showSigners());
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
    title("Wallet"), banner, news, ...undecided.map(one => notice(one)),
    make("div", { className: "columns" }, make("div", { className: "stack" }, balance, make("section", null, receiving(key.address, ask))),
      paying(checkOut, key.address)),
    history, keeping(key, others, removal, rekeying(key, held, showSigners)),
  ];
  showOnly(...parts);
}

function keeping(key, others, removal, replacement) {
  const how = key.unlock ? "encrypted with your password" : "and is not encrypted";
  return make("section", null, make("h2", null, "Your key"),
    make("p", { className: "note" }, `The key is stored in this browser, ${how}. Keep a copy of its file on another device.`), others,
    make("div", { className: "actions" }, saveKeyButton(key), removal), replacement);
}

function remove(key) {
  const question = findBegun(key)
    ? "Remove the old key and the new one from this browser? Without the saved files of both, the coins may be lost."
    : "Remove the key from this browser? Without a saved file, its coins are lost.";
  if (!confirm(question)) return;
  forget(key);
  forgetRekey(key);
  location.reload();
}
