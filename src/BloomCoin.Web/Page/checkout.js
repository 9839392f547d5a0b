// The screens of every payment: what is asked, with one button; its progress; and that it is final.
import { get } from "./api.js";
import { onChange } from "./changes.js";
import { make, replace, urlWith } from "./dom.js";
import * as journal from "./journal.js";
import { keySetup, passwordInput } from "./keySetup.js";
import { NotPaid } from "./order.js";
import { lessTheFee, quote, readFunds } from "./payment.js";
import { receiving } from "./receiving.js";
import { conditionsOf, isRefund, sumRefunds } from "./refunds.js";
import { CountedDigits, fault, largeAmount, party, quoted, receiptButton, sentence, ticket, verdict } from "./screen.js";
import { send } from "./sending.js";
import { parameter } from "./url.js";
import { network, number, parseAmount, price, symbol, transactionLink } from "./values.js";

/**
 * @typedef {import("./journal.js").Order} Order
 * @typedef {import("./journal.js").StoredOrder} StoredOrder
 * @typedef {import("./sending.js").Signer} Signer
 * @typedef {import("./screen.js").Child} Child
 * @typedef {Signer & { unlock?: (password: string) => Promise<Signer> }} Key
 * @typedef {{ address: string, amount?: number, reference?: string, link: string, outputs?: Order["outputs"] }} Request
 */

/** @type {Record<import("./order.js").Progress, [import("./screen.js").Tone, string, string]>} */
const Steps = {
  sending: ["pending", "Paying…", "Sending the payment."],
  pending: ["pending", "Paying…", "Sent. It waits for a block."],
  in_block: ["pending", "Paying…", "It is in a block, which is not final yet."],
  unreachable: ["unsure", "No answer yet", "It may be paid already. Do not pay again: this page keeps trying, also after a reload."],
  contested: ["unsure", "Not decided yet", "Another payment of your key uses the same coins. Do not pay again: this page sorts it out."],
  too_cheap: ["unsure", "Not decided yet", "The network wants a higher fee now, but another node may have the payment. Do not pay again."],
  delayed: ["pending", "Paying…", "A node does not accept the payment yet. Do not pay again: this page keeps trying."],
  rejected: ["unsure", "Not decided yet", "This node does not accept the payment now, but another one may have it. Do not pay again."],
};

/** The number of a table's payees that are listed. */
const MaxListed = 1000;

/**
 * Returns the order of a request that has an amount.
 * @param {Request} request
 * @param {Request} asked What its link says without the payer's additions.
 * @returns {Order}
 */
export function orderOf({ address, amount = 0, reference, outputs = [] }, asked) {
  const order = { payees: [{ address, amount, reference }], outputs }, refunded = parameter("refunded");
  if (isRefund(order)) return { ...order, refundedBefore: refunded === null ? undefined : Number(refunded) };
  return { ...order, isRequest: asked.amount !== undefined && asked.reference !== undefined };
}

/** @param {Order} order */
const sumOf = order => order.payees.reduce((sum, payee) => sum + BigInt(payee.amount), 0n);

/** @type {(payees: { address: string, reference?: string }[]) => [string, Child][]} */
const whom = payees => [
  ["To", payees.length === 1 ? party(payees[0].address) : `${number(payees.length)} payees`],
  ["For", payees.length === 1 && quoted(payees[0].reference)],
  ["Network", quoted(network)],
];

/** @type {(verb: string, ...children: Child[]) => HTMLElement} */
const heading = (verb, ...children) => make("div", { className: "asked" }, make("h1", null, verb), ...children);

/** @param {StoredOrder} paid */
const timeOf = paid => new Date(paid.block?.time ?? paid.signedAt).toLocaleString("en", { dateStyle: "medium", timeStyle: "short" });

/**
 * Returns whether the till had counted a payment when it asked for the rest.
 * @param {string} txid
 */
const isCounted = txid => parameter("counted")?.split(",").includes(txid.slice(0, CountedDigits)) === true;

/** Leads back to the till from which a refund was opened, or to the wallet. */
function exitUrl() {
  const request = parameter("till");
  return request ? `till#${encodeURIComponent(request)}` : "wallet";
}

export class Checkout {
  element = make("section", { className: "terminal", id: "checkout" });

  /** @type {Key} */
  #key;

  /** @type {() => void} */
  #cancel;

  /**
   * Brings the screen up to date when the key's address has changed; undefined on screens that do not depend on it.
   * @type {(() => Promise<void>) | undefined}
   */
  #refresh;

  /** Runs #refresh, one run at a time. */
  #update = onChange(async () => await this.#refresh?.());

  /** Counts the payments that were shown. One that is still followed must not draw over a later screen. */
  #turn = 0;

  /**
   * @param {Key} key
   * @param {() => void} [cancel]
   */
  constructor(key, cancel = () => location.assign(exitUrl())) {
    [this.#key, this.#cancel] = [key, cancel];
  }

  /**
   * Shows a request to a visitor who has no key, or whose browser cannot have one.
   * @param {Request} request
   * @param {string} [obstacle]
   */
  static withoutKey(request, obstacle) {
    return make("section", { className: "terminal", id: "checkout" },
      heading("Pay", request.amount !== undefined && largeAmount(request.amount)), ticket(whom([request])),
      obstacle ? sentence(obstacle) : keySetup("To pay, you need a key."));
  }

  /** @param {Request} request */
  async openRequest(request) {
    if (request.amount !== undefined) return this.open(orderOf(request, request));
    const amount =
      make("input", { id: "amount", className: "sum", required: true, inputMode: "decimal", autocomplete: "off", placeholder: "0" });
    const problem = fault(), onsubmit = async (/** @type {Event} */ event) => {
      event.preventDefault();
      try {
        const query = new URLSearchParams({ to: request.link, amount: parseAmount(amount.value) });
        await this.open(orderOf(await get(`payment-request?${query}`), request));
      } catch (failure) {
        problem.textContent = /** @type {Error} */ (failure).message;
      }
    };
    this.#render(make("form", { onsubmit }, heading("Pay", make("label", null, amount, `Amount in ${symbol}`)), ticket(whom([request])),
      problem, make("button", { className: "primary" }, "Continue")), this.#cancelButton());
    amount.focus();
  }

  /**
   * Shows an order. An earlier payment with the same contents is decided first. For a request, that is the result; any other order may be
   * meant again, so the payer is asked.
   * @param {Order} order
   * @param {Child} [notes] What the payer must know before paying.
   */
  async open(order, notes) {
    const { latest, nextId } = await journal.lookUp(this.#key.address, order);
    if (!latest || (latest.block && !order.isRequest)) await this.#ask(nextId, order, notes, latest);
    else this.#pay({ ...latest, order }, undefined, paid => this.#meetEarlier(paid, order, notes));
  }

  /**
   * Asks the node about a stored order, also about one that was final: a network can have been restored since.
   * @param {StoredOrder} stored
   */
  resume(stored) {
    this.#pay(stored, undefined, paid => this.#showPaid(paid, stored.block !== undefined));
  }

  /** Stops drawing. A payment that was begun goes on. */
  close() {
    this.#turn++;
    this.#refresh = undefined;
  }

  /** @param {Child[]} children */
  #render(...children) {
    this.#refresh = undefined;
    replace(this.element, children);
  }

  /**
   * Keeps the screen up to date. Begins at once, because the address can have changed while the screen was prepared.
   * @param {() => Promise<void>} refresh
   */
  #follow(refresh) {
    this.#refresh = refresh;
    this.#update();
  }

  #cancelButton() {
    const onclick = () => {
      this.#refresh = undefined;
      this.#cancel();
    };
    return make("button", { type: "button", id: "cancel", className: "quiet", onclick }, "Cancel");
  }

  /**
   * @param {StoredOrder} paid A final payment with the contents of the order, which this screen has not made.
   * @param {Order} order
   * @param {Child} [notes]
   */
  #meetEarlier(paid, order, notes) {
    return order.isRequest && !isCounted(paid.txid) ? this.#showPaid(paid, true) : this.#askAgain(paid, order, notes);
  }

  /**
   * @param {StoredOrder} paid
   * @param {Order} order
   * @param {Child} [notes]
   */
  async #askAgain(paid, order, notes) {
    const { latest = paid, nextId } = await journal.lookUp(this.#key.address, order);
    await (latest.id === paid.id ? this.#ask(nextId, order, notes, paid) : this.open(order, notes));
  }

  /**
   * @param {string} id
   * @param {Order} order
   * @param {Child} [notes]
   * @param {StoredOrder} [earlier] The final payment of an order with the same contents.
   */
  async #ask(id, order, notes, earlier) {
    const key = this.#key, password = key.unlock && passwordInput("unlock"), problem = fault(), lack = fault();
    const top = make("div", { className: "steps" }), verb = isRefund(order) ? "Refund" : "Pay";
    const button = make("button", { id: "confirm", className: "primary", disabled: true }, verb);
    const less = make("button", { type: "button", id: "less", hidden: true }, "Take the fee from the refund");
    const topUp = make("div", { className: "top-up", hidden: true }, receiving(key.address));
    const isOwn = order.payees.some(payee => payee.address === key.address);
    const ownRequest = isOwn && order.isRequest ? "This request is your own. The till does not count what its own key pays." : undefined;
    let amount = sumOf(order), feeRate = 0, isBusy = false;
    const onsubmit = async (/** @type {Event} */ event) => {
      event.preventDefault();
      if (isBusy) return;
      isBusy = true;
      try {
        const signer = key.unlock ? await key.unlock(password.value) : key;
        this.#pay({ id, payer: key.address, order, amount, feeRate }, signer, paid => this.#meetEarlier(paid, order, notes));
      } catch (failure) {
        [problem.textContent, isBusy] = [/** @type {Error} */ (failure).message, false];
      }
    };
    const refresh = async () => {
      const conditions = await conditionsOf(key.address, order), [funds] = await readFunds(key.address, order, conditions.required);
      const cost = quote(order, funds, key.address, conditions.required), obstacle = ownRequest ?? conditions.fault;
      [amount, feeRate] = [cost.amount, funds.fee_rate];
      replace(top, [heading(verb, largeAmount(amount)), ticket([
        ...whom(order.payees),
        ["Fee", cost.mustJoin ? "a little, to join many small coins" : cost.fee > 0 && price(cost.fee)],
        ["You have", !cost.isShort && price(funds.available)],
      ])]);
      const lower = cost.isShort && isRefund(order) && !obstacle && lessTheFee(order, funds, key.address);
      Object.assign(less, { hidden: !lower, onclick: () => lower && this.open(lower, sentence("The fee is taken from the refund.")) });
      button.textContent = `${verb} ${price(amount)}${earlier ? " more" : ""}`;
      button.disabled = (obstacle ?? cost.fault) !== undefined;
      [lack.textContent, topUp.hidden] = [obstacle ?? cost.fault ?? "", obstacle !== undefined || !cost.isShort];
    };
    await refresh();
    this.#turn++;
    this.#render(top, order.payees.length > 1 && listPayees(order), notes, isOwn && !ownRequest && sentence("This pays your own address."),
      earlier && !isCounted(earlier.txid) && make("p", { id: "earlier", className: "sentence warning" },
        `You paid ${price(earlier.amount)} with the same order on ${timeOf(earlier)}. This is another payment.`),
      make("form", { onsubmit }, password && make("label", null, "Password of your key", password), problem, lack, button), less,
      topUp, this.#cancelButton());
    this.#follow(refresh);
  }

  /**
   * @param {Parameters<typeof send>[0]} wanted
   * @param {Signer | undefined} signer
   * @param {(paid: StoredOrder) => Promise<void>} showOther Shows a final payment that another tab or an earlier visit has signed.
   */
  async #pay(wanted, signer, showOther) {
    const { id, order, amount } = wanted, turn = ++this.#turn, request = document.URL;
    let shown = "";

    /** @type {import("./order.js").Means["report"]} */
    const report = (progress, reason) => {
      if (turn !== this.#turn || shown === progress) return;
      shown = progress;
      if (progress !== "sending") history.replaceState(null, "", urlWith(`order=${id}`));   // a reload shows this payment, not the request
      const [tone, headline, words] = Steps[progress], isRefused = progress === "rejected" || progress === "too_cheap";
      const raise = () => this.#ask(id, order, sentence("This replaces the payment that waits. Only one of them can be made."));
      this.#render(verdict(tone, headline, largeAmount(amount), sentence(words)), ticket(whom(order.payees)),
        progress === "too_cheap" && make("button", { id: "raise", className: "primary", onclick: raise }, "Pay a higher fee"),
        isRefused && make("button", { type: "button", id: "abandon", className: "quiet", onclick: () => abandon(id) }, "Stop trying"),
        make("a", { id: "leave", className: "button quiet", href: exitUrl() }, "Leave this page"),
        isRefused && make("details", { id: "refusal" }, make("summary", null, "Details for the network's operator"),
          make("p", { className: "note whole" }, reason)));
    };
    if (signer) report("sending");
    else this.#render(make("div", { className: "asked" }, largeAmount(amount), sentence("Checking…")));
    try {
      const { paid, isSignedHere } = await send(wanted, signer, report);
      if (turn !== this.#turn) return;
      history.replaceState(null, "", isSignedHere ? urlWith(`order=${id}`) : request);
      await (isSignedHere ? this.#showPaid(paid, false) : showOther(paid));
    } catch (failure) {
      if (turn !== this.#turn) return;
      if (failure instanceof NotPaid) history.replaceState(null, "", request);
      this.#showFailure(order, amount, /** @type {Error} */ (failure));
    }
  }

  /**
   * @param {Order} order
   * @param {bigint} amount
   * @param {Error} failure
   */
  #showFailure(order, amount, failure) {
    const isCertain = failure instanceof NotPaid, why = sentence(failure.message);
    const retry = () => this.open(order).catch(again => why.textContent = again.message);
    this.#render(verdict(isCertain ? "undone" : "unsure", isCertain ? "Not paid" : "Not decided yet", largeAmount(amount), why),
      ticket(whom(order.payees)), make("button", { type: "button", id: "retry", className: "primary", onclick: retry }, "Try again"),
      this.#cancelButton());
  }

  /**
   * Looks unlike the till's result, because a payee must not trust the payer's screen.
   * @param {StoredOrder} paid
   * @param {boolean} isEarlier
   */
  async #showPaid(paid, isEarlier) {
    const { order, amount, fee, txid } = paid, top = make("div");
    const draw = (/** @type {number} */ back) => replace(top, [back >= amount
      ? verdict("refunded", "Refunded", largeAmount(amount), sentence("The payment was sent back to you."))
      : verdict("sent", isEarlier ? "You paid before" : "You paid", largeAmount(amount),
        sentence(back > 0 ? `${price(back)} of it was sent back to you.` : "It is final. The payee sees it on their own screen."))]);
    draw(await sumRefunds(paid).catch(() => 0));
    const again = () => this.#askAgain(paid, order);
    this.#render(top,
      ticket([...whom(order.payees), ["Fee", fee > 0 && price(fee)], ["Time", timeOf(paid)], ["Payment", transactionLink(txid)]]),
      make("a", { id: "done", className: "button primary", href: exitUrl() }, "Done"), receiptButton(txid),
      isEarlier && make("button", { type: "button", id: "again", className: "quiet", onclick: again }, "Pay this a second time"));
    this.#follow(async () => draw(await sumRefunds(paid)));
  }
}

/** @param {Order} order */
const listPayees = ({ payees }) => make("ol", { className: "payees", tabIndex: 0, "aria-label": "Payees" },
  payees.slice(0, MaxListed).map(({ address, amount, reference }) =>
    make("li", null, party(address), make("span", { className: "amount" }, price(amount)), quoted(reference))),
  payees.length > MaxListed && make("li", null, `and ${number(payees.length - MaxListed)} more`));

/** @param {string} id */
async function abandon(id) {
  if (!confirm("This payment can still be made, by a node that has it. If you pay again, you may pay twice. Stop trying?")) return;
  await journal.abandon(id);
  location.assign("wallet");
}
