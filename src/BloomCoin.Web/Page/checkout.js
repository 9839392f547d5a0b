// The screens of every payment: what is asked, with one button; its progress; and that it is final.
import { get } from "./api.js";
import { onChange } from "./changes.js";
import { listRepeats, lookUp } from "./claims.js";
import { make, replace, urlWith } from "./dom.js";
import { isFinal } from "./final.js";
import { readHistory } from "./history.js";
import { keySetup, passwordInput } from "./keySetup.js";
import { getFromAny } from "./knowledge.js";
import { Cancelled, digestOf, hasOwnId, idOf, isRefund, nameOf, partsOf } from "./marks.js";
import * as oldJournal from "./oldJournal.js";
import { NotPaid } from "./order.js";
import { lessTheFee, quote } from "./payment.js";
import { receiving } from "./receiving.js";
import { findRefundFault, sumRefunds } from "./refunds.js";
import { CountedDigits, fault, largeAmount, party, quoted, receiptButton, sentence, ticket, verdict } from "./screen.js";
import { decide, forgetOrder, fragmentOf, listRemembered, listUndecided, notice, remember } from "./undecided.js";
import { parameter } from "./url.js";
import { network, number, parseAmount, price, symbol, transactionLink } from "./values.js";

/**
 * @typedef {import("./marks.js").Order} Order
 * @typedef {import("./order.js").Signer} Signer
 * @typedef {import("./order.js").Wanted & { refunds?: string[] }} Wanted With the txids of the earlier refunds of the same payment.
 * @typedef {Wanted & { txid: string, time?: string, fee?: number }} Paid
 * @typedef {import("./screen.js").Child} Child
 * @typedef {Signer & { unlock?: (password: string) => Promise<Signer> }} Key
 * @typedef {{ address: string, amount?: number, reference?: string, link: string, outputs?: Order["outputs"] }} Request
 */

/** @type {Record<import("./order.js").Progress, [import("./screen.js").Tone, string, string]>} */
const Steps = {
  sending: ["pending", "Paying…", "Asking the network."],
  waiting: ["pending", "Paying…", "Your coins wait for the next block."],
  pending: ["pending", "Paying…", "Sent. It waits for a block."],
  in_block: ["pending", "Paying…", "It is in a block, which is not final yet."],
  unreachable: ["unsure", "No answer yet", "It may be paid already. This page keeps trying."],
  delayed: ["unsure", "Not decided yet", "This node does not accept it now, but another one may have it. This page keeps trying."],
};

/** What a further part of a table adds to the fee, in outputs: its input, its mark and its change. */
const OutputsOfPart = 5;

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

/** @param {{ time?: string }} paid */
const timeOf = ({ time }) => time && new Date(time).toLocaleString("en", { dateStyle: "medium", timeStyle: "short" });

/** @type {(id: string, label: string, onclick: () => unknown, className?: string) => HTMLElement} */
const action = (id, label, onclick, className = "quiet") => make("button", { type: "button", id, className, onclick }, label);

/** @param {Wanted} wanted */
const isSent = ({ id, payer, isSent }) => isSent || listRemembered(payer).some(one => one.id === id);

/**
 * Adds the amount and the fee that a final transaction has paid.
 * @param {Wanted} wanted
 * @param {import("./order.js").Result["claim"]} claim
 * @returns {Promise<Paid>}
 */
async function describe(wanted, { txid, block } = { txid: "" }) {
  const { order } = wanted, paid = { ...wanted, txid, time: block?.time };
  const isVariable = order.isAll || isRefund(order);   // their id does not fix their amount
  const found = await getFromAny(`transactions/${txid}`).catch(failure => isVariable ? Promise.reject(failure) : undefined);
  if (!found) return paid;
  const payees = found.transaction.outputs.filter((/** @type {{ change: boolean }} */ output) => !output.change);
  const amount = isVariable && sumOf({ ...order, payees }) || wanted.amount;
  return { ...paid, amount, fee: partsOf(order).length === 1 ? found.transaction.fee : undefined };
}

/**
 * Returns a recent payment of the same amount to the same payee. An order without a reference has no id by which to find it.
 * @param {Wanted} wanted
 */
async function findSimilar(wanted) {
  const [{ address, amount }] = wanted.order.payees, rows = wanted.order.isAll ? [] : await readHistory(wanted.payer, () => true);
  const row = rows.find(({ sent, final, payments }) => sent > 0 && final
    && payments?.some(one => one.to === address && one.amount === amount && !one.reference));
  return row && { ...wanted, txid: row.txid, time: row.time };
}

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

  /** Ends what belongs to the screen that is shown, so that it neither signs nor draws behind a later one. */
  #screen = new AbortController();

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
   * Shows an order. An earlier payment with its id is decided first. For a request, that is the result; any other order may be meant again,
   * so the payer is asked.
   * @param {Order} asked
   * @param {Child} [notes] What the payer must know before paying.
   * @param {boolean} isAgain Whether the payer wants to pay a request again.
   */
  async open(asked, notes, isAgain = false) {
    const payer = this.#key.address, digest = await digestOf(asked), order = { ...asked };
    for (const begun of hasOwnId(order) ? [] : listRemembered(payer)) {
      if (await digestOf(begun.order) === digest) order.id ??= begun.order.id;
    }

    order.id ??= await idOf(order);
    const [{ found, nextId }, { latest: old }] = await Promise.all([listRepeats(payer, order.id), oldJournal.find(payer, order)]);
    const payments = found.filter(claim => claim.digest !== Cancelled), [last, paidLast] = [found.at(-1), payments.at(-1)];
    const next = { id: nextId, payer, order, amount: sumOf(order), refunds: payments.map(claim => claim.txid) };
    const meet = (/** @type {Paid} */ paid) =>
      order.isRequest && !isAgain && !isCounted(paid.txid) ? this.#showPaid(paid, true) : this.#ask(next, notes, paid);
    for (const claim of found) if (isFinal(claim.block) && partsOf(order).length === 1) forgetOrder({ ...next, id: claim.id });
    if (old && (!old.block || (order.isRequest && !paidLast))) this.#run({ ...old, order, isSent: true }, {}, meet);
    else if (last && (!isFinal(last.block) || (last.digest === digest && partsOf(order).length > 1)))
      this.#run({ ...next, id: last.id, isSent: true, refunds: next.refunds.filter(txid => txid !== last.txid) }, {}, meet);
    else if (paidLast) await meet(await describe({ ...next, id: paidLast.id }, paidLast));
    else if (old) await meet({ ...old, time: old.block?.time });
    else await this.#ask(next, notes, hasOwnId(order) ? undefined : await findSimilar(next));
  }

  /**
   * Asks the node about a payment that this browser has begun. Signs nothing without another tap.
   * @param {Wanted} wanted
   */
  resume(wanted) {
    const isEarlier = !listRemembered(wanted.payer).some(({ id }) => id === wanted.id);
    this.#run({ ...wanted, isSent: true }, {}, paid => this.#showPaid(paid, isEarlier));
  }

  /** Ends the screen, and returns the signal that ends the next one. */
  close() {
    this.#screen.abort();
    [this.#screen, this.#refresh] = [new AbortController(), undefined];
    return this.#screen.signal;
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

  #cancelButton(label = "Cancel") {
    return action("cancel", label, () => {
      this.close();
      this.#cancel();
    });
  }

  /**
   * @param {Wanted} wanted
   * @param {Child} [notes]
   * @param {Paid} [earlier] A final payment of the same order.
   * @param {number} paidParts Those of a table that was begun.
   */
  async #ask(wanted, notes, earlier, paidParts = 0) {
    const { id, payer, order, refunds = [] } = wanted, key = this.#key, signal = this.close(), isBegun = isSent(wanted);
    const password = key.unlock && passwordInput("unlock"), problem = fault(), lack = fault();
    const top = make("div", { className: "steps" }), verb = isRefund(order) ? "Refund" : "Pay";
    const button = make("button", { id: "confirm", className: "primary", disabled: true }, verb);
    const less = make("button", { type: "button", id: "less", hidden: true }, "Take the fee from the refund");
    const topUp = make("div", { className: "top-up", hidden: true }, receiving(payer));
    const isPayee = (/** @type {{ address: string }} */ one) => order.payees.some(payee => payee.address === one.address);
    const ownRequest = isPayee(key) && order.isRequest ? "This request is your own. The till does not count what its key pays." : undefined;
    const parts = partsOf(order), blanks = Array(OutputsOfPart * (parts.length - paidParts - 1)).fill({ address: "", amount: 0 });
    const rest = { ...order, outputs: [...parts.slice(paidParts).flat(), ...blanks] }, name = await nameOf(id, paidParts);
    const { latest: old } = await oldJournal.find(payer, order), isRepeat = earlier && order.refundedBefore === undefined;
    let agreed = wanted, isBusy = false;
    const begin = async (/** @type {boolean} */ cancels) => {
      if (isBusy) return;
      isBusy = true;
      try {
        const signer = key.unlock ? await key.unlock(password.value) : key;
        if (!cancels && !await oldJournal.close(agreed, old)) await this.open(order, notes);
        else if (!signal.aborted) this.#run(agreed, { signer, cancels });
      } catch (failure) {
        [problem.textContent, isBusy] = [/** @type {Error} */ (failure).message, false];
      }
    };
    const refresh = async () => {
      const [funds, refundFault] = await Promise.all([
        lookUp(payer, [name], one => !quote(rest, one, payer).isShort), findRefundFault(payer, order, refunds)]);
      if (signal.aborted) return;
      if (funds.claims.some(claim => claim.name === name && isFinal(claim.block))) return void this.#run({ ...wanted, isSent: true }, {});
      const cost = quote(rest, funds, payer), obstacle = ownRequest ?? refundFault;
      agreed = { ...wanted, amount: order.isAll ? cost.amount : wanted.amount, feeRate: funds.fee_rate };
      replace(top, [heading(verb, largeAmount(cost.amount)), ticket([
        ...whom(order.payees),
        ["Fee", cost.join ? "a little, to join many small coins" : cost.fee > 0 && `${blanks.length ? "about " : ""}${price(cost.fee)}`],
        ["You have", !cost.isShort && price(funds.available)],
        ["Order id", !hasOwnId(order) && id],
      ])]);
      const lower = cost.isShort && isRefund(order) && !obstacle && lessTheFee(order, funds, payer);
      Object.assign(less, { hidden: !lower, onclick: () => lower && this.open(lower, sentence("The fee is taken from the refund.")) });
      button.textContent = `${verb} ${price(cost.amount)}${isRepeat ? " more" : ""}`;
      button.disabled = (obstacle ?? cost.fault) !== undefined;
      [lack.textContent, topUp.hidden] = [obstacle ?? cost.fault ?? "", obstacle !== undefined || !cost.isShort];
    };
    const others = (await listUndecided(payer)).filter(other => other.id !== id && other.order.payees.some(isPayee));
    await refresh();
    if (signal.aborted) return;
    const onsubmit = (/** @type {Event} */ event) => {
      event.preventDefault();
      begin(false);
    };
    const warning = (/** @type {string} */ id, /** @type {string} */ words) => make("p", { id, className: "sentence warning" }, words);
    this.#render(top, order.payees.length > 1 && listPayees(order), notes,
      isPayee(key) && !ownRequest && sentence("This pays your own address."), ...others.map(other => notice(other, true)),
      isRepeat && !isCounted(earlier.txid)
        && warning("earlier", `You paid ${price(earlier.amount)} with the same order on ${timeOf(earlier)}. This is another payment.`),
      isBegun && warning("begun", paidParts > 0 ? `${paidParts} of the ${parts.length} parts of this table are paid. This pays the rest.`
        : "This payment was begun, and is not decided. If you pay now, it is still paid only once."),
      make("form", { onsubmit }, password && make("label", null, "Password of your key", password), problem, lack, button), less,
      isBegun && paidParts === 0 && action("cancel-order", "Cancel the payment", () => begin(true)),
      topUp, this.#cancelButton(isBegun ? "Leave this page" : "Cancel"));
    this.#follow(refresh);
  }

  /**
   * Shows a payment until it is decided.
   * @param {Wanted} wanted
   * @param {{ signer?: Signer, cancels?: boolean }} task Without a signer, it only follows what the nodes have.
   * @param {(paid: Paid) => Promise<void>} showOther Shows a final payment that this screen has not signed.
   */
  async #run(wanted, { signer, cancels }, showOther = paid => this.#showPaid(paid, true)) {
    const { order, amount } = wanted, signal = this.close(), run = { ...wanted, isSent: isSent(wanted) };
    let shown = "";
    const keep = () => history.replaceState(run, "", urlWith(fragmentOf(run)));   // a reload shows this payment, not the request
    const onSending = () => {
      run.isSent = true;
      remember(run);
      keep();
    };

    /** @type {NonNullable<import("./order.js").Means["report"]>} */
    const report = (progress, reason) => {
      run.isSent ||= progress === "pending" || progress === "in_block";
      if (signal.aborted || shown === progress) return;
      shown = progress;
      const [tone, headline, words] = Steps[progress];
      this.#render(cancels
        ? verdict(tone, "Cancelling…", largeAmount(amount), sentence("The network decides between the payment and its cancellation."))
        : verdict(tone, signer || progress !== "sending" ? headline : "Checking…", largeAmount(amount), sentence(words)),
      ticket(whom(order.payees)), !cancels && action("cancel-order", "Cancel the payment", () => this.#cancelOrder(run, signer)),
      make("a", { id: "leave", className: "button quiet", href: exitUrl() }, "Leave this page"),
      progress === "delayed" && make("details", { id: "refusal" }, make("summary", null, "Details for the network's operator"),
        make("p", { className: "note whole" }, reason)));
    };
    if (signer && !("hex" in run)) keep();
    report("sending");
    try {
      const { outcome, claim, paidParts, isSignedHere } = await decide(run, { signer, cancels, signal, onSending, report });
      const paid = outcome === "paid" && await describe(run, claim);
      if (signal.aborted) return;
      if (paid) await (isSignedHere || cancels ? this.#showPaid(paid, false, cancels) : showOther(paid));
      else if (outcome === "open") await ("hex" in run ? this.open(order) : this.#ask(run, undefined, undefined, paidParts));
      else if (outcome === "cancelled") this.#showEnd(run, "Cancelled", "Nothing was paid, and this payment can never be made.");
      else this.#showEnd(run, "Not paid", isRefund(order) ? "Another refund of this payment came first." : "Its id has another order.");
    } catch (failure) {
      if (signal.aborted) return;
      if (failure instanceof NotPaid) forgetOrder(run);
      this.#showEnd(run, failure instanceof NotPaid ? "Not paid" : undefined, /** @type {Error} */ (failure).message);
    }
  }

  /**
   * Stops a payment that has not left the page, and asks the network to cancel any other.
   * @param {Wanted} wanted
   * @param {Signer} [signer]
   */
  #cancelOrder(wanted, signer = this.#key.unlock ? undefined : this.#key) {
    if (!isSent(wanted)) return this.#showEnd(wanted, "Stopped", "This page has sent nothing.");
    if (signer) return this.#run(wanted, { signer, cancels: true });
    const password = passwordInput("unlock"), problem = fault(), onsubmit = (/** @type {Event} */ event) => {
      event.preventDefault();
      this.#key.unlock?.(password.value)
        .then(signer => this.#run(wanted, { signer, cancels: true }), failure => problem.textContent = failure.message);
    };
    this.close();
    this.#render(heading("Cancel the payment", largeAmount(wanted.amount)),
      make("form", { onsubmit }, make("label", null, "Password of your key", password), problem,
        make("button", { id: "cancel-order", className: "primary" }, "Cancel the payment")), this.#cancelButton("Leave this page"));
  }

  /**
   * @param {Wanted} wanted
   * @param {string | undefined} headline None while the payment can still be made.
   * @param {string} reason
   */
  #showEnd(wanted, headline, reason) {
    const { order, amount } = wanted, why = sentence(reason);
    const retry = () => headline ? this.open(order).catch(again => why.textContent = again.message) : this.resume(wanted);
    this.close();
    this.#render(verdict(headline ? "undone" : "unsure", headline ?? "Not decided yet", largeAmount(amount), why),
      ticket(whom(order.payees)), action("retry", headline === "Cancelled" ? "Pay after all" : "Try again", retry, "primary"),
      !headline && action("cancel-order", "Cancel the payment", () => this.#cancelOrder(wanted)), this.#cancelButton("Leave this page"));
  }

  /**
   * Looks unlike the till's result, because a payee must not trust the payer's screen.
   * @param {Paid} paid
   * @param {boolean} isEarlier
   * @param {boolean} [isTooLate] Whether the payer has tried to cancel it.
   */
  async #showPaid(paid, isEarlier, isTooLate) {
    const { id, order, amount, fee = 0, txid } = paid, top = make("div"), problem = fault(), signal = this.close();
    const words = isTooLate ? "It was too late to cancel. The payment is final." : "It is final. The payee sees it on their own screen.";
    const draw = (/** @type {number} */ back) => replace(top, [back >= amount
      ? verdict("refunded", "Refunded", largeAmount(amount), sentence("The payment was sent back to you."))
      : verdict("sent", isEarlier ? "You paid before" : "You paid", largeAmount(amount),
        sentence(back > 0 ? `${price(back)} of it was sent back to you.` : words))]);
    draw(await sumRefunds(paid).catch(() => 0));
    if (signal.aborted) return;
    const again = () => this.open(order, undefined, true).catch(failure => problem.textContent = failure.message);
    this.#render(top,
      ticket([...whom(order.payees), ["Fee", fee > 0 && price(fee)], ["Time", timeOf(paid)], ["Payment", transactionLink(txid)]]),
      make("a", { id: "done", className: "button primary", href: exitUrl() }, "Done"), receiptButton(txid),
      isEarlier && action("again", "Pay this again", again), isEarlier && problem,
      !("hex" in paid) && make("p", { id: "order-id", className: "note whole" }, `Order id: ${id}`));
    this.#follow(async () => draw(await sumRefunds(paid)));
  }
}

/** @param {Order} order */
const listPayees = ({ payees }) => make("ol", { className: "payees", tabIndex: 0, "aria-label": "Payees" },
  payees.slice(0, MaxListed).map(({ address, amount, reference }) =>
    make("li", null, party(address), make("span", { className: "amount" }, price(amount)), quoted(reference))),
  payees.length > MaxListed && make("li", null, `and ${number(payees.length - MaxListed)} more`));
