// The screens of every payment: what is asked, with one button; its progress; and that it is final.
import { get } from "./api.js";
import { onChange } from "./changes.js";
import { listRepeats, lookUp } from "./claims.js";
import { make, replace, urlWith } from "./dom.js";
import { describeRow, except, findEarlier, noticeOfEarlier, search, timeOf, withFinal } from "./earlier.js";
import { isFinal } from "./final.js";
import { keySetup, passwordInput } from "./keySetup.js";
import { Cancelled, digestOf, hasOwnId, idOf, isRefund, join, nameOf, partsOf } from "./marks.js";
import * as oldJournal from "./oldJournal.js";
import { NotPaid, pauses } from "./order.js";
import { describeOrder } from "./orderState.js";
import { listPayees, showWhole } from "./orderView.js";
import { payeesOf, pays, readTransaction, sumOf } from "./outputs.js";
import { lessTheFee, quote } from "./payment.js";
import { receiving } from "./receiving.js";
import { checkRefund, sumRefunds } from "./refunds.js";
import { fault, largeAmount, party, quoted, receiptButton, sentence, ticket, verdict } from "./screen.js";
import { findKeyFault } from "./signers.js";
import { counting, describeStanding, isCounted } from "./standing.js";
import { decide, forgetOrder, fragmentOf, listRemembered, listUndecided, notice, remember } from "./undecided.js";
import { parameter } from "./url.js";
import { counted, network, parseAmount, price, symbol, transactionLink } from "./values.js";
import { readWhole } from "./wholeOrder.js";

/**
 * @typedef {import("./marks.js").Order} Order
 * @typedef {import("./order.js").Signer} Signer
 * @typedef {import("./earlier.js").Earlier} Earlier
 * @typedef {import("./order.js").Wanted & { refunds?: string[] }} Wanted With the txids of the earlier refunds of the same payment.
 * @typedef {Wanted & Earlier & { fee?: number }} Paid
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
  underpaid: ["pending", "Paying…", "Sent, but the network's fee has risen since. It may wait for long, unless you pay the present fee."],
  held: ["pending", "Paying…", "Another transaction has this id, and waits for a block."],
  sealed: ["pending", "Paying…", "Another transaction has this id, in a block that is not final yet."],
};

/** @type {Partial<Record<import("./order.js").Progress, string>>} What a cancellation says in place of the words of a payment. */
const CancellingWords = {
  pending: "The cancellation is sent. The payment is still made if it reaches a block first.",
  in_block: "The cancellation is in a block, which is not final yet.",
  underpaid: "The cancellation is sent, and waits for a block.",
  held: "The node holds the payment, so it will probably be made. If it has waited for a minute, this page tries to replace it with a "
    + "cancellation, for about twice its fee.",
  sealed: "The payment is in a block, so it will probably be made. It can be cancelled only if that block is undone.",
};

/** The most earlier payments that a screen links. */
const MaxLinked = 5;

/** What a further part of a table adds to the fee, in outputs: its input, its mark and its change. */
const OutputsOfPart = 5;

/**
 * Returns the order of a request that has an amount.
 * @param {Request} request
 * @param {Request} asked What its link says without the payer's additions.
 * @param {typeof parameter} read Returns a parameter of the URL that has the link after #.
 * @returns {Order}
 */
export function orderOf({ address, amount = 0, reference, outputs = [] }, asked, read = parameter) {
  const order = { payees: [{ address, amount, reference }], outputs }, refunded = read("refunded");
  if (isRefund(order)) return { ...order, refundedBefore: refunded === null ? undefined : Number(refunded) };
  return { ...order, isRequest: asked.amount !== undefined && asked.reference !== undefined, counted: read("counted")?.split(",") };
}

/** @type {(payees: { address: string, reference?: string }[]) => [string, Child][]} */
const whom = payees => [
  ["To", payees.length === 1 ? party(payees[0].address) : payees.length > 1 && counted(payees.length, "payee")],
  ["For", payees.length === 1 && quoted(payees[0].reference)],
  ["Network", quoted(network)],
];

/** @type {(id: string, paid: import("./marks.js").Payee[]) => [string, Child][]} */
const progressOf = (id, paid) =>
  [["Order id", quoted(id)], ["Final so far", paid.length > 0 && `${price(sumOf(paid))} to ${counted(paid.length, "payee")}`]];

/** @type {(verb: string, ...children: Child[]) => HTMLElement} */
const heading = (verb, ...children) => make("div", { className: "asked" }, make("h1", null, verb), ...children);

/** @type {(id: string, label: string, onclick: () => unknown, className?: string) => HTMLElement} */
const action = (id, label, onclick, className = "quiet") => make("button", { type: "button", id, className, onclick }, label);

/** @param {Wanted} wanted */
const isSent = ({ id, payer, isSent }) => isSent || listRemembered(payer).some(one => one.id === id);

/** @type {(id: string, words?: string) => HTMLElement} */
const warning = (id, words) => make("p", { id, className: "sentence warning", hidden: !words }, words);

/**
 * Adds the amount and the fee that a final transaction has paid. The id of a refund or of all coins does not fix the amount.
 * @param {Wanted} wanted
 * @param {import("./order.js").Result["claim"]} claim
 * @returns {Promise<Paid>}
 */
async function describe(wanted, { txid, block } = { txid: "" }) {
  const transaction = await readTransaction(txid);
  return { ...wanted, txid, isFinal: true, time: block?.time, amount: sumOf(payeesOf(transaction)), fee: transaction.fee };
}

/** @type {(entry: oldJournal.Entry, order: Order) => Paid} */
const describeOld = (entry, order) => ({ ...entry, order, isFinal: true, time: entry.block?.time });

/** @type {(wanted: Wanted) => Order} Returns the table, with its name, of which an order pays all rows or the rest. */
const tableOf = ({ id, order }) => order.table ?? { ...order, id };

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
   * Shows an order. An earlier payment with its id is decided first. A request that has payments says how it stands; any other order may
   * be meant again, so the payer is asked.
   * @param {Order} asked
   * @param {Child} [notes] What the payer must know before paying.
   * @param {boolean} isAgain Whether the payer wants to pay a request again.
   */
  async open(asked, notes, isAgain = false) {
    const payer = this.#key.address, digest = await digestOf(asked), order = { ...asked };
    const { latest: old } = await oldJournal.find(payer, order);
    if (old && !old.block) return void this.#run({ ...old, order, isSent: true }, { isEarlier: true });
    if (order.isTable) return this.#openTable(order, notes, old);
    for (const begun of hasOwnId(order) ? [] : listRemembered(payer)) {
      if (await digestOf(begun.order) === digest) order.id ??= begun.order.id;
    }

    order.id ??= await idOf(order);
    const [{ found, nextId }, { rows }] = await Promise.all([listRepeats(payer, order.id), search(payer)]);
    const payments = found.filter(claim => claim.digest !== Cancelled), [last, paidLast] = [found.at(-1), payments.at(-1)];
    const next = { id: nextId, payer, order, amount: sumOf(order.payees), refunds: payments.map(claim => claim.txid) };
    for (const claim of found) if (isFinal(claim.block)) forgetOrder({ ...next, id: claim.id });
    if (last && !isFinal(last.block) && !isCounted(order, last))
      return this.resume({ ...next, id: last.id, refunds: next.refunds.filter(txid => txid !== last.txid) });

    // The id also finds a payment that is too old for the search of the history, or that a predecessor has made.
    const isPaid = paidLast && isFinal(paidLast.block)
      && pays(await readTransaction(paidLast.txid), order.payees, order.isAll || isRefund(order));
    const own = isPaid ? await describe({ ...next, id: paidLast.id }, paidLast) : old && describeOld(old, order);
    const earlier = withFinal(findEarlier(rows, order)[0], own ? [own] : []);
    if (!order.isRequest || isAgain || earlier.every(one => isCounted(order, one))) await this.#ask(next, notes, { earlier: [earlier] });
    else await this.#showStanding(next, { notes, own, known: earlier });
  }

  /**
   * Shows what a key has paid under an id. Returns false if the node knows nothing of it.
   * @param {string} id
   */
  async openId(id) {
    if ((await readWhole(this.#key.address, id)).stage === "unused") return false;
    await this.#showTable({ ...join([]), isTable: true, id });
    return true;
  }

  /**
   * Asks the node about a payment that was begun. Signs nothing without another tap.
   * @param {Wanted} wanted
   */
  resume(wanted) {
    this.#run({ ...wanted, isSent: true }, { isEarlier: !listRemembered(wanted.payer).some(({ id }) => id === wanted.id) });
  }

  /**
   * Only a person can say whether a table is meant again. So without a name, it is only continued under the id of its contents.
   * @param {Order} table
   * @param {Child} [notes]
   * @param {oldJournal.Entry} [old] Its final payment in the old journal.
   */
  async #openTable(table, notes, old) {
    if (table.id !== undefined) return this.#showTable(table, notes);
    const payer = this.#key.address, { found, nextId } = await listRepeats(payer, await idOf(table));
    const id = listRemembered(payer).some(one => one.id === nextId) ? nextId : found.at(-1)?.id;
    if (id) return this.#showTable({ ...table, id }, notes);
    const own = old && describeOld(old, table);
    if (own) return this.#showStanding(own, { own });
    throw new Error("Give this payment a name, such as its month. The network pays each name once, also if you enter the table again.");
  }

  /**
   * Shows who is paid under the name of a table, and what can still be done. Asks for the payment if the name is unused.
   * @param {Order} table Without payees, only its name is known.
   * @param {Child} [notes]
   */
  async #showTable(table, notes, paidHeadline = "You paid before") {
    const payer = this.#key.address, rows = table.payees.length > 0 ? table : undefined, signal = this.close(), problem = fault();
    let shown = "";
    const refresh = async () => {
      const whole = await readWhole(payer, `${table.id}`, rows), { stage, openIds, nextId, due, claims } = whole;
      const ask = () => due && this.#ask({ id: due.id, payer, order: due.order, amount: sumOf(due.order.payees) }, notes,
        { paidParts: due.paidParts, own: claims.map(claim => claim.txid) });
      const now = JSON.stringify([stage, claims.map(({ txid, block }) => [txid, isFinal(block)])]);
      if (signal.aborted || now === shown) return;
      if (due && stage === "unused") return ask();
      shown = now;
      const isOpen = openIds.length > 0, state = describeOrder(whole, table.payees, rows ? paidHeadline : "Paid");
      const part = (/** @type {string} */ id) => ({ id, payer, order: { ...join([]), isTable: true, table }, amount: 0n, isSent: true });
      for (const id of whole.endedIds) forgetOrder(part(id));
      replace(this.element, [...showWhole(whole, state),
        due && action("rest", "Pay the rest", () => ask()?.catch(failure => problem.textContent = failure.message), "primary"),
        due && problem,
        isOpen && action("cancel-order", "Cancel the rest", () => this.#cancelOrder(part(openIds[0]))),
        state.mayClose && action("close", "Close this name", () => this.#cancelOrder(part(nextId)), "primary"),
        make("a", { id: "done", className: `button ${due || isOpen || state.mayClose ? "quiet" : "primary"}`, href: exitUrl() },
          isOpen ? "Leave this page" : "Done"),
        stage === "complete" && claims.length === 1 && receiptButton(claims[0].txid, whole.payments.length)]);
    };
    await refresh();
    if (!signal.aborted) this.#follow(refresh);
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

  /**
   * Repeats the reads for the next screen until it is shown, or until the payer has gone to another one.
   * @param {() => Promise<unknown>} show
   */
  async #insist(show) {
    const [shown, pause] = [this.element.firstChild, pauses()];
    while (this.element.firstChild === shown && !await show().then(() => true, () => false)) await pause();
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
   * @param {object} [known]
   * @param {Earlier[][]} [known.earlier] What the key has paid to each payee.
   * @param {number} [known.paidParts] Those of a table that was begun.
   * @param {string[]} [known.own] The txids of the table's other rows.
   */
  async #ask(wanted, notes, { earlier, paidParts = 0, own = [] } = {}) {
    const { id, payer, order, refunds = [] } = wanted, key = this.#key, signal = this.close(), isBegun = isSent(wanted);
    const password = key.unlock && passwordInput("unlock"), problem = fault(), lack = fault();
    const top = make("div", { className: "steps" }), verb = isRefund(order) ? "Refund" : "Pay";
    const button = make("button", { id: "confirm", className: "primary", disabled: true }, verb);
    const less = make("button", { type: "button", id: "less", hidden: true }, "Take the fee from the refund");
    const topUp = make("div", { className: "top-up", hidden: true }, receiving(payer));
    const isPayee = (/** @type {{ address: string }} */ one) => order.payees.some(payee => payee.address === one.address);
    const ownRequest = isPayee(key) && order.isRequest ? "This request is your own. The till does not count what its key pays." : undefined;
    const parts = partsOf(order), blanks = Array(OutputsOfPart * (parts.length - paidParts - 1)).fill({ address: "", amount: 0 });
    const { payees, outputs } = join(parts.slice(paidParts)), rest = { ...order, outputs: [...outputs, ...blanks] };
    const name = await nameOf(id, paidParts), { latest: old } = await oldJournal.find(payer, order);
    const list = make("div", { hidden: !order.isTable }), repeat = warning("earlier"), hasNotice = order.refundedBefore === undefined;
    const reach = make("p", { id: "reach", className: "note" });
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
      const { rows, limit } = await search(payer);   // first, so that a payment with this id is not taken for another one
      const [funds, refund] = await Promise.all([
        lookUp(payer, [name], one => !quote(rest, one, payer).isShort), checkRefund(payer, order, refunds)]);
      if (signal.aborted) return;
      const claim = funds.claims.find(one => one.name === name);
      if (isFinal(claim?.block)) return void this.#run({ ...wanted, isSent: true }, { isEarlier: true });

      // A button that the payer has already read never changes its meaning.
      const found = findEarlier(rows, { ...order, payees }, [claim?.txid, ...own]), seen = earlier ??= found;
      const news = hasNotice ? except(found.flat(), seen.flat()) : [];
      if (news.length > 0 && order.isTable) return this.#showOutdated(order, notes);
      if (news.length > 0) return this.#showStanding({ ...wanted, order: counting(order, seen[0]) }, { notes, known: news });
      const before = found.map((some, at) => withFinal(some, seen[at]));
      const words = hasNotice ? noticeOfEarlier({ ...order, payees }, before) : undefined;
      const states = payees.map((payee, at) => describeRow(payee, before[at]));
      Object.assign(repeat, { hidden: !words, textContent: words ?? "" });
      Object.assign(reach, { hidden: !limit || !hasNotice, textContent: limit ?? "" });
      if (order.isTable && list.dataset.shown !== JSON.stringify(states)) {
        list.dataset.shown = JSON.stringify(states);
        replace(list, [listPayees(payees.map((payee, at) => ({ ...payee, state: states[at], isWarning: true })))]);
      }

      const cost = quote(rest, funds, payer), obstacle = findKeyFault(key, funds.signers) ?? ownRequest ?? refund.fault;
      agreed = { ...wanted, amount: order.isAll ? cost.amount : wanted.amount, feeRate: funds.fee_rate };
      replace(top, [heading(verb, largeAmount(cost.amount)), ticket([
        ...whom(payees),
        ["Fee", cost.join ? "a little, to join many small coins" : cost.fee > 0 && `${blanks.length ? "about " : ""}${price(cost.fee)}`],
        ["You have", !cost.isShort && price(funds.available)],
        ["Order id", quoted(id)],
      ])]);
      const lower = cost.isShort && isRefund(order) && !obstacle && lessTheFee(order, funds, payer, refund.fees ?? 0);
      Object.assign(less, { hidden: !lower, onclick: () => lower && this.open(lower, sentence("The fee is taken from the refund.")) });
      button.textContent = `${verb} ${price(cost.amount)}${words ? " more" : ""}`;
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
    this.#render(top, list, notes,
      isPayee(key) && !ownRequest && sentence("This pays your own address."), ...others.map(other => notice(other, true)), repeat, reach,
      (isBegun || own.length > 0) && warning("begun", own.length > 0 ? "This pays only the rows of the table that are not paid."
        : "This payment was begun, and is not decided. If you pay now, it is still paid only once."),
      make("form", { onsubmit }, password && make("label", null, "Password of your key", password), problem, lack, button), less,
      isBegun && paidParts === 0 && action("cancel-order", "Cancel the payment", () => begin(true)),
      topUp, this.#cancelButton(isBegun ? "Leave this page" : "Cancel"));
    this.#follow(refresh);
  }

  /**
   * Shows a payment until it is decided.
   * @param {Wanted} wanted
   * @param {object} task
   * @param {Signer} [task.signer] Without one, it only follows what the nodes have.
   * @param {boolean} [task.cancels]
   * @param {boolean} [task.isEarlier] Whether a payment that this screen has not signed is no news of this browser.
   */
  async #run(wanted, { signer, cancels, isEarlier = true }) {
    const { id, order, amount } = wanted, signal = this.close(), run = { ...wanted, isSent: isSent(wanted) };
    const figure = () => amount > 0 && largeAmount(amount);

    /** @type {import("./marks.js").Payee[]} */
    let final = [];
    let shown = "";
    const keep = () => history.replaceState(run, "", urlWith(fragmentOf(run)));   // a reload shows this payment, not the request
    const onSending = () => {
      run.isSent = true;
      if (!cancels) remember(run);
      keep();
    };

    /** @type {NonNullable<import("./order.js").Means["report"]>} */
    const report = (progress, reason, paid = [], paidParts = 0) => {
      run.isSent ||= ["pending", "in_block", "underpaid"].includes(progress);
      if (signal.aborted || shown === `${progress} ${paid.length}`) return;
      [shown, final] = [`${progress} ${paid.length}`, [...paid]];
      const [tone, headline, words] = Steps[progress];
      const raise = () => this.#ask(run, undefined, { paidParts }).catch(failure => this.#showEnd(run, undefined, failure.message, paid));
      this.#render(cancels
        ? verdict(tone, "Cancelling…", figure(), sentence(CancellingWords[progress] ?? words))
        : verdict(tone, signer || progress !== "sending" ? headline : "Checking…", figure(), sentence(words)),
      ticket([...whom(order.payees), ...progressOf(id, paid)]),
      !cancels && progress === "underpaid" && action("raise", "Pay the present fee", raise, "primary"),
      !cancels && action("cancel-order", paid.length > 0 ? "Cancel the rest" : "Cancel the payment", () => this.#cancelOrder(run, signer)),
      make("a", { id: "leave", className: "button quiet", href: exitUrl() }, "Leave this page"),
      progress === "delayed" && make("details", { id: "refusal" }, make("summary", null, "Details for the network's operator"),
        make("p", { className: "note whole" }, reason)));
    };
    if (signer && !("hex" in run)) keep();
    report("sending");
    try {
      const { outcome, claim, paid: payees = [], isSignedHere } = await decide(run, { signer, cancels, signal, onSending, report });
      final = payees;
      if (signal.aborted) return;
      const isBefore = isEarlier && !isSignedHere && !cancels;
      if (order.isTable && !("hex" in run)) this.#insist(() => this.#showTable(tableOf(run), undefined, isBefore ? undefined : "You paid"));
      else if (outcome === "paid") this.#insist(async () => {
        const paid = await describe(run, claim);
        if (!signal.aborted) await this.#showStanding(paid, { own: paid, isNew: !isBefore, isTooLate: cancels });
      });
      else if (outcome === "open") this.#insist(() => "hex" in run ? this.open(order) : this.#ask(run));
      else if (outcome === "cancelled") this.#showEnd(run, "Cancelled", "Nothing was paid, and this payment can never be made.");
      else this.#showEnd(run, "Not paid", isRefund(order) ? "Another refund of this payment came first." : "Its id has another order.");
    } catch (failure) {
      if (signal.aborted) return;
      if (failure instanceof NotPaid) forgetOrder(run);
      this.#showEnd(run, failure instanceof NotPaid ? "Not paid" : undefined, /** @type {Error} */ (failure).message, final);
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
    this.#render(heading("Cancel the payment", wanted.amount > 0 && largeAmount(wanted.amount)),
      make("form", { onsubmit }, make("label", null, "Password of your key", password), problem,
        make("button", { id: "cancel-order", className: "primary" }, "Cancel the payment")), this.#cancelButton("Leave this page"));
  }

  /**
   * @param {Wanted} wanted
   * @param {string | undefined} headline None while the payment can still be made.
   * @param {string} reason
   * @param {import("./marks.js").Payee[]} paid The payees of the final parts.
   */
  #showEnd(wanted, headline, reason, paid = []) {
    const { id, order, amount } = wanted, why = sentence(reason);
    const retry = () => headline ? this.open(order.table ?? order).catch(again => why.textContent = again.message) : this.resume(wanted);
    this.close();
    this.#render(verdict(headline ? "undone" : "unsure", headline ?? "Not decided yet", amount > 0 && largeAmount(amount), why),
      ticket([...whom(order.payees), ...progressOf(id, paid)]),
      action("retry", headline === "Cancelled" ? "Pay after all" : "Try again", retry, "primary"),
      !headline && action("cancel-order", "Cancel the payment", () => this.#cancelOrder(wanted)), this.#cancelButton("Leave this page"));
  }

  /**
   * Takes the place of a button that could pay the rows of a table again.
   * @param {Order} order
   * @param {Child} notes
   */
  #showOutdated(order, notes) {
    const problem = fault(), check = () => this.open(order.table ?? order, notes).catch(failure => problem.textContent = failure.message);
    this.close();
    this.#render(verdict("unsure", "Check the table again", sentence("Your payments to its addresses have changed meanwhile.")),
      action("again", "Check the table", check, "primary"), problem, this.#cancelButton());
  }

  /**
   * Shows what is paid of an order, and follows that. Looks unlike the till's result, because a payee must not trust the payer's screen.
   * @param {Wanted} wanted
   * @param {object} facts
   * @param {Child} [facts.notes]
   * @param {Paid} [facts.own] The payment that has the order's id.
   * @param {Earlier[]} [facts.known] The payments with any id. Without them, the screen is only about the order's own payment.
   * @param {boolean} [facts.isNew]
   * @param {boolean} [facts.isTooLate]
   */
  async #showStanding({ payer, order }, { notes, own, known, ...occasion }) {
    const problem = fault(), signal = this.close(), first = known?.filter(one => !isCounted(order, one)) ?? (own ? [own] : []);
    const offer = (/** @type {Order} */ next, isAgain = false) =>
      () => this.open(next, notes, isAgain).catch(failure => problem.textContent = failure.message);
    let shown = "";
    const draw = (/** @type {Earlier[]} */ payments, /** @type {bigint} */ refunded, /** @type {string | undefined} */ limit) => {
      const { tone, headline, amount, words, rest, again } = describeStanding(order, payments, refunded, occasion);
      const now = JSON.stringify([headline, words, payments.map(one => one.txid), limit]);
      if (signal.aborted || now === shown) return;
      shown = now;
      const only = payments.length === 1 && payments[0].isFinal ? payments[0] : undefined;
      const paid = only?.txid === own?.txid ? own : undefined;
      const links = payments.slice(0, MaxLinked).map(({ txid }) => /** @type {[string, Child]} */ (["Payment", transactionLink(txid)]));
      replace(this.element, [verdict(tone, headline, amount > 0 && largeAmount(amount), sentence(words)),
        ticket([...whom(order.payees), ["Fee", Boolean(paid?.fee) && price(paid?.fee)], ["Time", only && timeOf(only)], ...links]),
        rest?.isAdvised && action("rest", rest.label, offer(rest.order), "primary"),
        make("a", { id: "done", className: `button ${rest?.isAdvised ? "quiet" : "primary"}`, href: exitUrl() },
          rest?.isAdvised ? "Leave this page" : "Done"),
        paid && receiptButton(paid.txid, order.payees.length), rest?.isAdvised === false && action("rest", rest.label, offer(rest.order)),
        again && action("again", again, offer(order, true)), problem, limit && make("p", { id: "reach", className: "note" }, limit),
        paid && !("hex" in paid) && make("p", { id: "order-id", className: "note whole" }, `Order id: ${paid.id}`)]);
    };
    const refresh = async () => {
      const { rows, limit } = known ? await search(payer) : { rows: [] };
      const payments = known ? withFinal(findEarlier(rows, order)[0], first).filter(one => !isCounted(order, one)) : first;
      draw(payments, await sumRefunds(payer, order, payments), limit);
    };

    // A payment that is final is shown also while its refunds cannot be read.
    await refresh().catch(() => draw(first, 0n, undefined));
    if (!signal.aborted) this.#follow(refresh);
  }
}
