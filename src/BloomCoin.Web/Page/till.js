// /till: an amount, then a code, then the result. It takes payments for the wallet's key, or with ?address= for any address without its
// key.
import { format } from "./addressText.js";
import { get, getCurrent } from "./api.js";
import { onChange, watchAddress } from "./changes.js";
import { askUnchecked, hasLetters } from "./checkLetters.js";
import { element, make, replace, urlWith } from "./dom.js";
import { followKey, load, obstacle } from "./keys.js";
import { keySetup } from "./keySetup.js";
import { isSigner } from "./keyState.js";
import { refundButton } from "./receiving.js";
import { createRequest, listRequests, refreshRequests } from "./requests.js";
import { checkoutUrl, copyButton, fault, largeAmount, party, paymentCode, quoted, sentence, ticket, verdict } from "./screen.js";
import { isRefunding, netOf, tally } from "./tally.js";
import { parameter } from "./url.js";
import { coins, parseAmount, price, priceDigits, symbol } from "./values.js";

/**
 * @typedef {import("./requests.js").TillRequest} TillRequest
 * @typedef {import("./tally.js").Payment} Payment
 * @typedef {import("./tally.js").Outcome} Outcome
 */

/** @type {Record<Outcome, string>} */
const Headlines = {
  waiting: "Not paid yet",
  pending: "Not final yet",
  short: "Too little",
  paid: "Paid",
  over: "Paid too much",
  twice: "Paid twice",
  undone: "Payment undone",
  refunding: "Refund not final yet",
  refunded_part: "Partly refunded",
  refunded: "Refunded",
};

/** @type {Record<Payment["state"], string>} */
const States = { pending: "pending", contested: "contested", in_block: "not final yet", final: "final", undone: "undone" };

const Keys = ["1", "2", "3", "4", "5", "6", "7", "8", "9", ".", "0", "⌫"], MaxEarlier = 20, MaxCounted = 30;

/** How often a payment that is not decided is looked up, in milliseconds. The node sends no news when only its knowledge improves. */
const Pause = 3000;

const Prompt = isSecureContext ? "Scan to pay" : "To pay";

const screen = make("section", { className: "terminal", id: "till" });

export async function show() {
  document.title = "Till · BloomCoin";
  addEventListener("hashchange", () => location.reload());
  const reason = await obstacle(), key = reason ? undefined : await load(), own = key?.address;
  const requests = await listRequests(), request = requests.find(({ code }) => `#${code}` === location.hash);
  const named = parameter("address");
  if (named === "") throw new Error("The address of this till is empty.");
  const address = request?.address ?? (named ? (await get(`payment-request?to=${encodeURIComponent(named)}`)).address : own);
  replace(element("page"), [screen]);
  if (location.hash && !request) {
    replace(screen, [verdict("unsure", "Request not known", sentence("Only the browser that has made a request can show it. ",
      "The payments for this one have a reference that ends with ", quoted(location.hash), ".")),
    address && make("a", { className: "button", href: `address/${address}` }, "See the payments"),
    make("a", { id: "next", className: "button primary", href: `till${location.search}` }, "New amount")]);
    return;
  }

  if (!address) {
    replace(screen, [make("h1", null, "Till"), reason ? sentence(reason) : keySetup("To take payments, you need a key.")]);
    return;
  }

  if (named && !request && !hasLetters(named, address) && parameter("unchecked") !== "true") {
    replace(screen, [verdict("unsure", "This address is not checked"),
      askUnchecked(address, () => location.assign(`till?${new URLSearchParams({ address: named, unchecked: "true" })}`))]);
    return;
  }

  // A till whose URL names its address does not depend on the wallet's key.
  const refusesKey = async () => key !== undefined && !named && address === own && await refuseIfReplaced(key);
  const begin = (/** @type {TillRequest} */ made) => follow(made, address === own, refusesKey);
  if (key && !named) followKey();
  watchAddress(address);
  if (request) begin(request);
  else if (!await refusesKey()) askAmount(address, requests.filter(one => one.address === address).slice(0, MaxEarlier), begin);
}

/**
 * Stops the till if its key no longer signs for the address, because a thief may have made that change. Returns whether it has.
 * @param {import("./keyState.js").Key} key
 */
async function refuseIfReplaced(key) {
  const answers = await getCurrent(`addresses/${key.address}`, one => isSigner(key, one.signers));
  if (isSigner(key, answers[0].signers)) return false;
  replace(screen, [
    verdict("undone", "This key was replaced", sentence("It no longer signs for the till's address. Whoever has the present key gets ",
      "what customers pay. If that is you, open its file in the wallet.")),
    make("a", { className: "button primary", href: "wallet" }, "Open the wallet"),
    make("a", { className: "button", href: `address/${key.address}` }, "See the signers and the payments"),
  ]);
  return true;
}

/**
 * @param {string} address
 * @param {TillRequest[]} earlier
 * @param {(request: TillRequest) => void} begin
 */
function askAmount(address, earlier, begin) {
  const amount = make("input", { id: "asked", className: "sum", inputMode: "none", autocomplete: "off", placeholder: "0", maxLength: 17 });
  const purpose =
    make("input", { id: "purpose", autocomplete: "off", "aria-label": "What for", placeholder: "What for? Everybody can read it." });
  const button = make("button", { id: "charge", className: "primary" }, "Show the code"), problem = fault();
  const press = (/** @type {string} */ key) => {
    const typed = key === "⌫" ? amount.value.slice(0, -1) : `${amount.value}${key}`.replace(/^\./, "0.").replace(/^0(?=\d)/, "");
    if (/^\d{0,8}([.,]\d{0,8})?$/.test(typed) || key === "⌫") amount.value = typed;
    fit();
  };
  const fit = amount.oninput = () => amount.classList.toggle("long", amount.value.length > 9);
  const onsubmit = async (/** @type {Event} */ event) => {
    event.preventDefault();
    button.disabled = true;
    try {
      const request = await createRequest(address, parseAmount(amount.value), purpose.value);
      history.pushState(null, "", urlWith(request.code));
      begin(request);
    } catch (failure) {
      [problem.textContent, button.disabled] = [/** @type {Error} */ (failure).message, false];
    }
  };
  const keypad = make("div", { className: "keypad" }, Keys.map(key =>
    make("button", { type: "button", tabIndex: -1, "aria-label": key === "⌫" ? "Delete" : key, onclick: () => press(key) }, key)));
  replace(screen, [
    make("form", { onsubmit },
      make("div", { className: "asked" }, make("label", null, amount, `Amount in ${symbol}`)), keypad, purpose, problem, button),
    earlier.length > 0 && listEarlier(earlier),
  ]);
  amount.focus();
}

/**
 * Lists requests with their present state, which is read only while the list is open.
 * @param {TillRequest[]} earlier
 */
function listEarlier(earlier) {
  const list = make("ul", { className: "payees" });
  const draw = (/** @type {boolean} */ isChecked) => replace(list, earlier.map(({ code, amount, reference, payments }) => make("li", null,
    make("a", { href: `till${location.search}#${code}` }, price(amount)),
    make("span", { className: "note" }, isChecked ? Headlines[tally(amount, payments).outcome] : "Checking…"), quoted(reference))));
  const details = make("details", null, make("summary", null, "Earlier requests"), list);
  details.ontoggle = onChange(async () => {
    if (!details.open || !details.isConnected) return draw(false);
    await refreshRequests(earlier);
    draw(true);
  });
  draw(false);
  return details;
}

/**
 * Shows a request, and then each change of it. Nothing of an earlier visit is shown before the node has confirmed it.
 * @param {TillRequest} request
 * @param {boolean} canRefund
 * @param {() => Promise<boolean>} refusesKey
 */
function follow(request, canRefund, refusesKey) {
  let shown = "";
  replace(screen, [make("div", { className: "asked" }, largeAmount(request.amount), sentence("Checking…"))]);
  const update = onChange(async () => {
    await refreshRequests([request]);
    if (await refusesKey()) return void (shown = "");
    const now = JSON.stringify(request.payments);
    if (now !== shown) replace(screen, await describe(request, canRefund));
    shown = now;
  });
  update();
  setInterval(() => {
    if (!document.hidden && request.payments.some(({ state }) => state !== "final" && state !== "undone")) update();
  }, Pause);
}

/**
 * @param {TillRequest} request
 * @param {boolean} canRefund
 */
async function describe(request, canRefund) {
  const { address, amount, reference, payments } = request, { outcome, final, coming } = tally(amount, payments);
  const rest = amount - final - coming, isOpen = ["waiting", "short", "undone"].includes(outcome);

  // What is missing has the same reference, so that the parts add up.
  const query = new URLSearchParams({ to: format(address), amount: coins(Math.max(0, rest)), reference });
  const link = outcome === "short" ? (await get(`payment-request?${query}`)).link : request.link;
  const counted = payments.filter(one => one.state !== "undone").map(one => one.output).slice(-MaxCounted);
  const isContested = payments.some(payment => payment.state === "contested");
  const words = {
    waiting: "",
    pending: isContested ? "The payer has spent the same coins elsewhere. Wait." : "The payment is on its way. Wait.",
    short: `${price(final + coming)} of ${price(amount)} ${coming > 0 ? "is on its way" : "arrived"}.`,
    paid: coming > 0 ? `Another ${price(coming)} is on its way.` : "The payment is final.",
    over: `That is ${price(final - amount)} more than ${price(amount)}.`,
    twice: `You asked for ${price(amount)}.`,
    undone: "Nothing is paid. Ask for it again.",
    refunding: "The refund is on its way. Wait.",
    refunded_part: `That was sent back. You still have ${price(final + coming)} of ${price(amount)}.`,
    refunded: "The payment was sent back.",
  }[outcome];
  const sentBack = payments.reduce((sum, payment) => sum + (payment.refunded ?? 0), 0), isBack = outcome.startsWith("refund");
  const figure = isOpen ? rest : outcome === "pending" ? final + coming : isBack ? sentBack : final;
  screen.dataset.outcome = outcome;
  return [
    outcome === "waiting"
      ? make("div", { className: "asked", role: "status" }, make("h1", null, Prompt), largeAmount(amount))
      : verdict(outcome === "refunding" ? "pending" : outcome === "refunded_part" ? "refunded" : outcome, Headlines[outcome],
        !isOpen && largeAmount(figure), sentence(words)),
    outcome !== "waiting" && isOpen && make("p", { className: "rest" }, `${Prompt} `, make("b", null, price(figure))),
    isOpen && paymentCode(link, counted),
    ticket([["For", quoted(reference)], ["To", isOpen && party(address)]]),
    payments.length > 0 && make("ul", { className: "parts", "aria-label": "Payments" },
      payments.map(payment => describePayment(request, payment, canRefund, outcome === "over" ? final - amount : 0))),
    make("div", { className: "pair" }, isOpen && copyButton("Copy the link", checkoutUrl(link, counted)),
      make("a", { id: "next", className: isOpen || outcome === "pending" ? "button" : "button primary", href: `till${location.search}` },
        "New amount")),
  ];
}

/**
 * @param {TillRequest} request
 * @param {Payment} payment
 * @param {boolean} canRefund
 * @param {number} excess The units that were paid too much.
 */
function describePayment({ code, payments }, payment, canRefund, excess) {
  const { output, amount, state, payer, refunded = 0 } = payment, net = netOf(payment);
  const isRefundable = canRefund && payer !== undefined && state === "final" && net > 0;
  const hasExcess = excess > 0 && payment === payments.findLast(one => one.state === "final" && netOf(one) >= excess);
  const isPart = hasExcess && excess < net;
  const back = `${net === 0 ? "" : `${priceDigits(refunded)} `}${isRefunding(payment) ? "being refunded" : "refunded"}`;
  return make("li", { "data-state": state },
    make("span", null, make("span", { className: "from" }, "From"), payer ? party(payer) : "several addresses"),
    make("span", { className: "part" },
      make("span", null, make("a", { className: "amount", href: `tx/${output.split(":")[0]}` }, price(amount)), " ",
        make("span", { className: "note" }, refunded === 0 ? States[state] : back)),
      isRefundable && make("span", { className: "refunds" },
        hasExcess && refundButton(`Refund ${priceDigits(excess)}`, payment, excess, code),
        (!hasExcess || isPart) && refundButton(isPart ? "All" : "Refund", payment, net, code))));
}
