// The screens of every payment: what is asked, for the payer to review; its progress; and that it is final.
import { get } from "./api.js";
import { onChange } from "./changes.js";
import { listRepeats, lookUp } from "./claims.js";
import { make, replace, urlWith } from "./dom.js";
import { findEarlier, search, timeOf, withFinal } from "./earlier.js";
import { isFinal } from "./final.js";
import { keySetup, passwordInput } from "./keySetup.js";
import { Cancelled, digestOf, hasOwnId, idOf, isRefund, join, nameOf, partsOf } from "./marks.js";
import { chooseOffer } from "./offer.js";
import * as oldJournal from "./oldJournal.js";
import { NotPaid, pauses } from "./order.js";
import { describeOrder, describeUsedName } from "./orderState.js";
import { listPayees, MaxAboveButtons, showWhole } from "./orderView.js";
import { payeesOf, pays, readTransaction, sumOf } from "./outputs.js";
import { lessTheFee, quote } from "./payment.js";
import { describeProgress, NotCancelled } from "./progress.js";
import { receiving } from "./receiving.js";
import { checkRefund, sumRefunds } from "./refunds.js";
import { byPurpose, describeReview, hasDoubt, readReview, searchFor } from "./review.js";
import { showReview } from "./reviewView.js";
import { fault, largeAmount, party, quoted, receiptButton, sentence, ticket, verdict } from "./screen.js";
import { findKeyFault } from "./signers.js";
import { counting, describeStanding, isCounted } from "./standing.js";
import { decide, findWanted, forgetOrder, fragmentOf, listRemembered, nameUndecided, remember, rememberCancelling } from "./undecided.js";
import { parameter } from "./url.js";
import { counted, network, parseAmount, price, symbol, transactionLink } from "./values.js";
import { readWhole } from "./wholeOrder.js";

/**
 * @typedef {import("./marks.js").Order} Order
 * @typedef {import("./order.js").Signer} Signer
 * @typedef {import("./earlier.js").Earlier} Earlier
 * @typedef {import("./order.js").Wanted & { refunds?: string[], closes?: boolean }} Wanted With the txids of the earlier refunds of the
 * same payment, and whether it is the cancellation that closes the name of its table.
 * @typedef {Wanted & Earlier & { fee?: number }} Paid
 * @typedef {import("./screen.js").Child} Child
 * @typedef {Signer & { unlock?: (password: string) => Promise<Signer> }} Key
 * @typedef {{ address: string, amount?: number, reference?: string, link: string, outputs?: Order["outputs"],
 *   isUnchecked?: boolean }} Request
 * @typedef {{ order: Order, notes?: Child }} Next An order that waits until an undecided one is settled.
 */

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
  const order = { payees: [{ address, amount, reference, isUnchecked: asked.isUnchecked }], outputs }, refunded = read("refunded");
  if (isRefund(order)) return { ...order, refundedBefore: refunded === null ? undefined : Number(refunded) };
  return { ...order, isRequest: asked.amount !== undefined && asked.reference !== undefined, counted: read("counted")?.split(",") };
}

/** @type {(payees: { address: string, reference?: string, isUnchecked?: boolean }[]) => [string, Child][]} */
const whom = payees => [
  ["To", payees.length === 1 ? party(payees[0].address, payees[0].isUnchecked) : payees.length > 1 && counted(payees.length, "payee")],
  ["For", payees.length === 1 && quoted(payees[0].reference)],
  ["Network", quoted(network)],
];

/** @type {(wanted: Wanted, paid: import("./marks.js").Payee[]) => [string, Child][]} */
const progressOf = (wanted, paid) => [
  ...whom(wanted.order.payees),
  ["Name", wanted.order.isTable && quoted(wanted.closes ? tableOf(wanted).id : wanted.id)],
  ["Final so far", paid.length > 0 && `${price(sumOf(paid))} to ${counted(paid.length, "payee")}`],
];

/** @param {Wanted} wanted The id of a table is its name, which the ticket has. */
const idNote = ({ id, order }) => !order.isTable && make("p", { id: "order-id", className: "note" }, `Order id: ${id}`);

/** @type {(verb: string, ...children: Child[]) => HTMLElement} */
const heading = (verb, ...children) => make("div", { className: "asked" }, make("h1", null, verb), ...children);

/** @type {(id: string, label: string, onclick: () => unknown, className?: string) => HTMLElement} */
const action = (id, label, onclick, className = "quiet") => make("button", { type: "button", id, className, onclick }, label);

/** @param {Wanted} wanted */
const isSent = ({ id, payer, isSent }) => isSent || listRemembered(payer).some(one => one.id === id);

/** @type {(id: string, ...words: Child[]) => HTMLElement} */
const remark = (id, ...words) => make("p", { id, className: "sentence remark" }, ...words);

/** @param {Earlier} payment A payment that this browser has sent stays the same one when the node gets it. */
const keysOf = ({ txid, orderId }) => [txid, orderId].filter(Boolean);

/**
 * Adds the amount and the fee that a final transaction has paid. The id of a refund or of all coins does not fix the amount.
 * @param {Wanted} wanted
 * @param {import("./order.js").Result["claim"]} claim
 * @returns {Promise<Paid>}
 */
async function describe(wanted, { txid, block } = { txid: "" }) {
  const transaction = await readTransaction(txid);
  const amount = sumOf(payeesOf(transaction));
  return { ...wanted.order.payees[0], ...wanted, txid, isFinal: true, time: block?.time, amount, fee: transaction.fee };
}

/** @type {(entry: oldJournal.Entry, order: Order) => Paid} */
const describeOld = (entry, order) => ({ ...order.payees[0], ...entry, order, isFinal: true, time: entry.block?.time });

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
   * Shows an order, whether a link, a form, a reload or a reminder has led to it. An earlier payment with its id is decided first.
   * @param {Order} asked
   * @param {Child} [notes] What the payer must know before paying.
   * @param {string} [begunId] An id for which some node may have a transaction.
   */
  async open(asked, notes, begunId) {
    const payer = this.#key.address, digest = await digestOf(asked), order = { ...asked };
    const { latest: old } = await oldJournal.find(payer, order);
    if (old && !old.block) return void this.#run({ ...old, order, isSent: true }, { isEarlier: true });
    if (order.isTable) return this.#openTable(order, notes, old);
    for (const begun of hasOwnId(order) ? [] : listRemembered(payer)) {
      if (await digestOf(begun.order) === digest) order.id ??= begun.order.id;
    }

    order.id ??= await idOf(order);
    const { found, nextId } = await listRepeats(payer, order.id);
    const payments = found.filter(claim => claim.digest !== Cancelled), [last, paidLast] = [found.at(-1), payments.at(-1)];
    const refunds = payments.map(claim => claim.txid);
    const next = { id: nextId, payer, order, amount: sumOf(order.payees), refunds, isSent: nextId === begunId };
    for (const claim of found) if (isFinal(claim.block)) forgetOrder({ ...next, id: claim.id });
    if (last && !isFinal(last.block) && !isCounted(order, last))
      return this.resume({ ...next, id: last.id, refunds: refunds.filter(txid => txid !== last.txid) });

    // The id also finds a payment that is too old for the search of the history, or that a predecessor has made.
    const isPaid = paidLast && isFinal(paidLast.block)
      && pays(await readTransaction(paidLast.txid), order.payees, order.isAll || isRefund(order));
    const own = isPaid ? await describe({ ...next, id: paidLast.id }, paidLast) : old && describeOld(old, order);
    await this.#ask(next, notes, { known: own && order.refundedBefore === undefined ? [own] : [] });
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
    if (table.id !== undefined) return this.#showTable(table, { notes, isEntered: true });
    const payer = this.#key.address, { found, nextId } = await listRepeats(payer, await idOf(table));
    const id = listRemembered(payer).some(one => one.id === nextId) ? nextId : found.at(-1)?.id;
    if (id) return this.#showTable({ ...table, id }, { notes, isEntered: true });
    const own = old && describeOld(old, table);
    if (own) return this.#showStanding(own, { own });
    throw new Error("Give this payment a name, such as its month. The network pays each name once, also if you enter the table again.");
  }

  /**
   * Shows who is paid under the name of a table, and what can still be done. Asks for the payment if the name is unused.
   * @param {Order} table Without payees, only its name is known.
   * @param {object} [occasion]
   * @param {Child} [occasion.notes]
   * @param {boolean} [occasion.isEntered] Whether the payer has entered the table just now, and so may expect that it is paid now.
   * @param {string} [occasion.begunId] The id of the payment that the payer resumes, which may be that of the table's rest.
   * @param {string} [occasion.paidHeadline]
   */
  async #showTable(table, { notes, isEntered, begunId, paidHeadline = "You paid before" } = {}) {
    const payer = this.#key.address, rows = table.payees.length > 0 ? table : undefined, signal = this.close(), problem = fault();
    let shown = "";
    const refresh = async () => {
      const whole = await readWhole(payer, `${table.id}`, rows), { stage, openIds, nextId, due, claims } = whole;
      const ask = () => due && this.#ask({ id: due.id, payer, order: due.order, amount: sumOf(due.order.payees) }, notes,
        { paidParts: due.paidParts, own: claims.map(claim => claim.txid) });
      const now = JSON.stringify([stage, claims.map(({ txid, block }) => [txid, isFinal(block)])]);
      if (signal.aborted || now === shown) return;
      if (due && (stage === "unused" || (due.id === begunId && due.paidParts === 0))) return ask();
      shown = now;
      const isOpen = openIds.length > 0, state = describeOrder(whole, table.payees, rows ? paidHeadline : "Paid");
      const part = (/** @type {string} */ id) => ({ id, payer, order: { ...join([]), isTable: true, table }, amount: 0n, isSent: true });
      for (const id of whole.endedIds) forgetOrder(part(id));
      const complain = (/** @type {Error} */ failure) => problem.textContent = failure.message;
      const close = () => this.#askToClose({ ...part(nextId), closes: true }, state.less).catch(complain);
      const used = isEntered && describeUsedName(whole);
      const main = isOpen && stage !== "pending" && findWanted(payer, openIds[0])?.isCancelling ? "cancel" : state.main;
      const rank = (/** @type {boolean} */ isMain) => isMain ? "primary" : "quiet";
      replace(this.element, [
        used && make("div", { id: "used" }, make("p", null, used.fact), make("ul", null, used.ways.map(way => make("li", null, way)))),
        ...showWhole(whole, [
          state.main === "rest" && action("rest", "Continue with the other rows", () => ask()?.catch(complain), rank(main === "rest")),
          state.main === "close" && action("close", "Close this name", close, "primary"),
          state.main !== "done" && problem,
          isOpen && action("cancel-order", "Cancel the rest", () => this.#cancelOrder(part(openIds[0])), rank(main === "cancel")),
          make("a", { id: "done", className: `button ${rank(main === "done" && !isOpen)}`, href: exitUrl() },
            isOpen ? "Leave this page" : "Done"),
          stage === "complete" && claims.length === 1 && receiptButton(claims[0].txid, whole.payments.length)], state)]);
    };
    await refresh();
    if (!signal.aborted) this.#follow(refresh);
  }

  /**
   * Asks before the name of a table is closed.
   * @param {Wanted} wanted
   * @param {import("./orderState.js").Row[]} less
   */
  async #askToClose(wanted, less = []) {
    const { payer } = wanted, table = tableOf(wanted), problem = fault(), order = { outputs: [{ address: payer, amount: 1 }] };
    const funds = await lookUp(payer, [], one => !quote(order, one, payer).isShort), cost = quote(order, funds, payer);
    const back = () => this.#showTable(table).catch(failure => problem.textContent = failure.message);
    const list = listPayees(less.map(row => ({ ...row, state: "less than the table asks, under this name" })));
    const isLong = less.length > MaxAboveButtons;
    this.close();
    this.#render(heading("Close this name"), ticket([["Name", quoted(table.id)], ["Fee", price(cost.fee)]]),
      sentence("A closed name pays nothing more, on any device. It then shows only what it has paid, so note these differences now."),
      !isLong && list, this.#cancellingForm({ ...wanted, feeRate: funds.fee_rate }, "close-now", "Close the name",
        findKeyFault(this.#key, funds.signers) ?? cost.fault),
      action("back", "Back", back), problem, isLong && list);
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

  #cancelButton(label = "Cancel", className = "quiet") {
    return action("cancel", label, () => {
      this.close();
      this.#cancel();
    }, className);
  }

  /**
   * Shows the price of an order and the key's recent payments to its payees, and lets the payer decide.
   * @param {Wanted} wanted
   * @param {Child} [notes]
   * @param {object} [facts]
   * @param {Earlier[]} [facts.known] The payments that were found by the order's id.
   * @param {number} [facts.paidParts] Those of a table that was begun.
   * @param {string[]} [facts.own] The txids of the table's other rows.
   */
  async #ask(wanted, notes, { known, paidParts = 0, own = [] } = {}) {
    const { id, payer, order, refunds = [] } = wanted, key = this.#key, signal = this.close();
    const begun = isSent(wanted) ? findWanted(payer, id) ?? wanted : undefined, verb = isRefund(order) ? "Refund" : "Pay";
    const password = key.unlock && passwordInput("unlock"), problem = fault(), lack = fault();
    const [top, above, answers, below] = Array.from({ length: 4 }, () => make("div", { className: "steps" }));
    const button = make("button", { type: "button", id: "confirm", onclick: () => begin(pay) });
    const less = make("button", { type: "button", id: "less", hidden: true }, "Take the fee from the refund");
    const topUp = make("div", { className: "top-up", hidden: true }, receiving(payer));
    const paysSelf = order.payees.some(payee => payee.address === payer);
    const ownRequest = paysSelf && order.isRequest ? "This request is your own. The till does not count what its key pays." : undefined;
    const parts = partsOf(order), blanks = Array(OutputsOfPart * (parts.length - paidParts - 1)).fill({ address: "", amount: 0 });
    const { payees, outputs } = join(parts.slice(paidParts)), rest = { ...order, payees, outputs: [...outputs, ...blanks] };
    const name = await nameOf(id, paidParts), { latest: old } = await oldJournal.find(payer, order);

    /** @type {import("./review.js").Review | undefined} What the payer has seen first, and what the screen shows now. */
    let first, /** @type {typeof first} */ review;
    let agreed = wanted, isBusy = false, hadDoubt = false, shown = "", /** @type {HTMLElement | false} */ mainButton = false;
    const begin = async (/** @type {(signer: Signer) => unknown} */ act) => {
      if (isBusy) return;
      isBusy = true;
      try {
        const signer = key.unlock ? await key.unlock(password.value) : key;
        if (!signal.aborted) await act(signer);
      } catch (failure) {
        [problem.textContent, isBusy] = [/** @type {Error} */ (failure).message, false];
      }
    };
    const pay = async (/** @type {Signer} */ signer) => {
      if (!await oldJournal.close(agreed, old)) return this.open(order, notes);
      review?.ended.forEach(forgetOrder);   // the payer has seen their end now
      if (!signal.aborted) this.#run(agreed, { signer });
    };

    /** @type {(id: string, label: string, target: () => Wanted, className: string, next?: Next) => HTMLElement} */
    const cancelling = (id, label, target, className, next) => action(id, label,
      () => begin(signer => this.#run({ ...target(), feeRate: agreed.feeRate }, { signer, cancels: true, next })), className);

    /** @type {(other: Wanted, className: string) => HTMLElement} Only a table's screen shows whom its cancellation leaves unpaid. */
    const settling = (other, className) => other.order.isTable
      ? make("a", { id: "settle", className: `button ${className}`, href: `wallet#${fragmentOf(other)}` },
        "Finish or cancel the earlier table")
      : cancelling("settle", "Cancel the earlier payment", () => other, className, { order: order.table ?? order, notes });

    /** @param {import("./review.js").Review} now */
    const draw = now => {
      const { undecided, limit } = now;
      const { main, other } = chooseOffer(order, { hasDoubt: hadDoubt, begun, undecided: undecided[0] });
      const words = describeReview(rest, now), { list, isLong } = showReview(rest, now), rank = main ? "primary" : "answer";
      const cancel = (/** @type {string} */ className) =>
        cancelling("cancel-order", `Cancel ${paidParts > 0 ? "the rest" : "this payment"}`, () => agreed, className);
      const second = other === "cancel" ? cancel(rank) : other === "settle" ? settling(undecided[0], rank)
        : other === "leave" && this.#cancelButton(begun ? "Leave this page" : "Already paid", rank);
      [button.className, mainButton] = main === "pay" ? ["primary", button] : main ? ["", second] : ["answer", false];
      replace(above, [!isLong && list, notes, paysSelf && !ownRequest && sentence("This pays your own address."),
        words !== "" && remark("earlier", words), limit && remark("reach", limit),
        ...undecided.map((one, at) => remark(`undecided-${at}`, ...nameUndecided(one), " is not decided, and can still be made.")),
        (begun || own.length > 0) && remark("begun", begun?.isCancelling ? NotCancelled
          : own.length > 0 ? "This pays only the rows that this name has not paid."
          : "This payment was begun, and is not decided. Unless you cancel it, it can still be made.")]);
      replace(answers, [main ? (main === "pay" ? [button] : [second, button]) : make("div", { className: "pair" }, button, second), less,
        begun && paidParts === 0 && other !== "cancel" && cancel("quiet"),
        other !== "leave" && this.#cancelButton(begun || other ? "Leave this page" : "Cancel")]);
      replace(below, [isLong && list]);
    };
    const refresh = async () => {
      const found = await searchFor(payer, order);   // first, so that a payment with this id is not taken for another one
      const [funds, refund] = await Promise.all([
        lookUp(payer, [name], one => !quote(rest, one, payer).isShort), checkRefund(payer, order, refunds)]);
      const claim = funds.claims.find(one => one.name === name), since = agreed.begunAt ?? (begun ? begun.begunAt ?? 0 : found.now);
      const now = await readReview({ id, payer, order: rest }, found, { since, own: [claim?.txid, ...own], known });
      if (signal.aborted) return;
      if (isFinal(claim?.block)) return void this.#run({ ...wanted, isSent: true }, { isEarlier: true });

      // No tap pays beside a doubt that has come after the payer began to read.
      const seen = (first ??= now).accounts.flatMap(one => [...one.doubts, ...one.others]), keys = new Set(seen.flatMap(keysOf));
      const news = now.accounts.flatMap(one => one.doubts).filter(one => !keysOf(one).some(key => keys.has(key)));
      const same = order.isTable ? [] : byPurpose(news, payees[0])[0].filter(one => one.txid);
      if (same.length > 0) return this.#showStanding(wanted, { notes, known: same, seen });
      if (news.length > 0) return this.#showOutdated(order, notes);

      const cost = quote(rest, funds, payer), obstacle = findKeyFault(key, funds.signers) ?? ownRequest ?? refund.fault;
      agreed = { ...wanted, amount: order.isAll ? cost.amount : wanted.amount, feeRate: funds.fee_rate, begunAt: since };
      replace(top, [heading(verb, largeAmount(cost.amount)), ticket([
        ...whom(payees),
        ["Name", order.isTable && quoted(id)],
        ["Fee", cost.join ? "a little, to join many small coins" : cost.fee > 0 && `${blanks.length ? "about " : ""}${price(cost.fee)}`],
        ["You have", !cost.isShort && price(funds.available)],
      ])]);
      const lower = cost.isShort && isRefund(order) && !obstacle && lessTheFee(order, funds, payer, refund.fees ?? 0);
      Object.assign(less, { hidden: !lower, onclick: () => lower && this.open(lower, sentence("The fee is taken from the refund.")) });
      hadDoubt ||= hasDoubt(now);   // otherwise paying could take the place of the button that the payer is about to tap
      const state = JSON.stringify(now, (_, value) => typeof value === "bigint" ? `${value}` : value);
      if (state !== shown) draw(now);
      [review, shown] = [now, state];
      button.textContent = `${verb} ${price(cost.amount)}${hadDoubt ? " as well" : ""}`;
      button.disabled = (obstacle ?? cost.fault) !== undefined;
      [lack.textContent, topUp.hidden] = [obstacle ?? cost.fault ?? "", obstacle !== undefined || !cost.isShort];
    };
    await refresh();
    if (signal.aborted) return;

    // The key Enter in the field of the password answers no doubt.
    const onsubmit = (/** @type {Event} */ event) => {
      event.preventDefault();
      if (mainButton) mainButton.click();
    };
    this.#render(top, above,
      make("form", { onsubmit }, password && make("label", null, "Password of your key", password), problem, lack, answers),
      topUp, below, idNote(wanted));
    scrollTo(0, 0);
    this.#follow(refresh);
  }

  /**
   * Shows a payment until it is decided.
   * @param {Wanted} wanted
   * @param {object} task
   * @param {Signer} [task.signer] Without one, it only follows what the nodes have.
   * @param {boolean} [task.cancels]
   * @param {boolean} [task.isEarlier] Whether a payment that this screen has not signed is no news of this browser.
   * @param {Next} [task.next]
   */
  async #run(wanted, { signer, cancels, isEarlier = true, next }) {
    const { id, order, amount, closes } = wanted, signal = this.close();
    const isCancelling = signer ? cancels : (findWanted(wanted.payer, id) ?? wanted).isCancelling;
    const run = { ...wanted, isSent: isSent(wanted), isCancelling };
    const figure = () => amount > 0 && largeAmount(amount);

    /** @type {import("./marks.js").Payee[]} */
    let final = [];
    let shown = "";

    // A reload shows this payment, and not its request. But it must not lose a request that waits for this payment.
    const keep = () => next || history.replaceState(run, "", urlWith(fragmentOf(run)));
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
      const { tone, headline, words, mayCancel } =
        describeProgress(progress, { signs: signer !== undefined, cancels, isCancelling, closes });
      const raise = () => this.#ask(run, undefined, { paidParts }).catch(failure => this.#showEnd(run, undefined, failure.message, paid));
      this.#render(verdict(tone, headline, figure(), sentence(words)), ticket(progressOf(run, paid)),
        mayCancel && !isCancelling && progress === "underpaid" && action("raise", "Pay the present fee", raise, "primary"),
        mayCancel && action("cancel-order", `Cancel the ${paid.length > 0 ? "rest" : "payment"}`, () => this.#cancelOrder(run, signer),
          isCancelling ? "primary" : "quiet"),
        make("a", { id: "leave", className: "button quiet", href: exitUrl() }, "Leave this page"), idNote(run),
        progress === "delayed" && make("details", { id: "refusal" }, make("summary", null, "Details for the network's operator"),
          make("p", { className: "note whole" }, reason)));
    };
    if (signer && !("hex" in run)) keep();
    if (cancels) rememberCancelling(run);
    report("sending");
    try {
      const { outcome, claim, paid: payees = [], isSignedHere } = await decide(run, { signer, cancels, signal, onSending, report });
      final = payees;
      if (signal.aborted) return;
      const isBefore = isEarlier && !isSignedHere && !isCancelling;
      const occasion = { begunId: id, paidHeadline: isBefore ? undefined : "You paid" };
      if (order.isTable && !("hex" in run)) this.#insist(() => this.#showTable(tableOf(run), occasion));
      else if (outcome === "paid") this.#insist(async () => {
        const paid = await describe(run, claim);
        if (!signal.aborted) await this.#showStanding(paid, { own: paid, isNew: !isBefore, isTooLate: isCancelling, next });
      });
      else if (outcome === "open") this.#insist(() => this.open(order, undefined, id));
      else if (next) this.#insist(() => this.open(next.order, make("div", { className: "steps" }, next.notes,
        remark("settled", ...nameUndecided(run), " was not made, and can never be made."))));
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
    this.close();
    this.#render(heading("Cancel the payment", wanted.amount > 0 && largeAmount(wanted.amount)),
      this.#cancellingForm(wanted, "cancel-order", "Cancel the payment"), this.#cancelButton("Leave this page"));
  }

  /**
   * Returns the form that signs a cancellation, after the password of an encrypted key.
   * @param {Wanted} wanted
   * @param {string} id That of its button.
   * @param {string} label
   * @param {string} [obstacle]
   */
  #cancellingForm(wanted, id, label, obstacle) {
    const key = this.#key, password = key.unlock && passwordInput("unlock"), problem = fault(obstacle);
    const onsubmit = (/** @type {Event} */ event) => {
      event.preventDefault();
      (key.unlock?.(password.value) ?? Promise.resolve(key))
        .then(signer => this.#run(wanted, { signer, cancels: true }), failure => problem.textContent = failure.message);
    };
    return make("form", { onsubmit }, password && make("label", null, "Password of your key", password), problem,
      make("button", { id, className: "primary", disabled: obstacle !== undefined }, label));
  }

  /**
   * @param {Wanted} wanted
   * @param {string | undefined} headline None while the payment can still be made.
   * @param {string} reason
   * @param {import("./marks.js").Payee[]} paid The payees of the final parts.
   */
  #showEnd(wanted, headline, reason, paid = []) {
    const { order, amount, closes } = wanted, why = sentence(reason), isCancelled = headline === "Cancelled";
    const retry = () => headline ? this.open(order.table ?? order).catch(again => why.textContent = again.message) : this.resume(wanted);
    this.close();
    this.#render(verdict(headline ? "undone" : "unsure", headline ?? "Not decided yet", amount > 0 && largeAmount(amount), why),
      ticket(progressOf(wanted, paid)), isCancelled && this.#cancelButton("Done", "primary"),
      action("retry", isCancelled ? "Pay after all" : "Try again", retry, isCancelled ? "quiet" : "primary"),
      !headline && !closes && action("cancel-order", "Cancel the payment", () => this.#cancelOrder(wanted)),
      !isCancelled && this.#cancelButton("Leave this page"), idNote(wanted));
  }

  /**
   * Takes the place of a button that could repeat a payment which the payer has not seen yet.
   * @param {Order} order
   * @param {Child} notes
   */
  #showOutdated(order, notes) {
    const problem = fault(), check = () => this.open(order.table ?? order, notes).catch(failure => problem.textContent = failure.message);
    const [what, whom] = order.isTable ? ["table", "addresses"] : ["payment", "payee"];
    this.close();
    this.#render(verdict("unsure", `Check the ${what} again`, sentence(`Your payments to its ${whom} have changed meanwhile.`)),
      action("again", `Check the ${what}`, check, "primary"), problem, this.#cancelButton());
  }

  /**
   * Shows what the key has paid, and follows that. Looks unlike the till's result, because a payee must not trust the payer's screen.
   * @param {Wanted} wanted
   * @param {object} facts
   * @param {Child} [facts.notes]
   * @param {Paid} [facts.own] The payment that has the order's id.
   * @param {Earlier[]} [facts.known] The payments with any id. Without them, the screen is only about the order's own payment.
   * @param {Earlier[]} [facts.seen] The payments that the screen leaves out, because the payer has seen them before.
   * @param {Next} [facts.next]
   * @param {boolean} [facts.isNew]
   * @param {boolean} [facts.isTooLate]
   */
  async #showStanding({ payer, order }, { notes, own, known, seen = [], next, ...occasion }) {
    const problem = fault(), signal = this.close(), first = known ?? (own ? [own] : []), without = counting(order, seen);
    const review = (/** @type {Next} */ one) =>
      () => this.open(one.order, one.notes).catch(failure => problem.textContent = failure.message);
    let shown = "";
    const draw = (/** @type {Earlier[]} */ payments, /** @type {bigint} */ refunded, /** @type {string | undefined} */ limit) => {
      const { tone, headline, amount, words, again } = describeStanding(order, payments, refunded, occasion);
      const now = JSON.stringify([headline, words, payments.map(one => one.txid), limit]);
      if (signal.aborted || now === shown) return;
      shown = now;
      const only = payments.length === 1 && payments[0].isFinal ? payments[0] : undefined;
      const paid = only?.txid === own?.txid ? own : undefined;
      const links = payments.slice(0, MaxLinked).map(({ txid }) => /** @type {[string, Child]} */ (["Payment", transactionLink(txid)]));
      replace(this.element, [verdict(tone, headline, amount > 0 && largeAmount(amount), sentence(words)),
        ticket([...whom(order.payees), ["Fee", Boolean(paid?.fee) && price(paid?.fee)], ["Time", only && timeOf(only)], ...links]),
        make("a", { id: "done", className: "button primary", href: exitUrl() }, "Done"),
        paid?.txid && receiptButton(paid.txid, order.payees.length), again && action("again", again, review({ order, notes })),
        next && action("next", "Back to the new payment", review(next)), problem,
        limit && make("p", { id: "reach", className: "note" }, "This page could not search all your payments."),
        paid && !("hex" in paid) && idNote(paid)]);
    };
    const refresh = async () => {
      const { rows, limit } = known ? await search(payer) : { rows: [] };
      const payments = known ? withFinal(findEarlier(rows, order), first).filter(one => !isCounted(without, one)) : first;
      draw(payments, await sumRefunds(payer, order, payments), limit);
    };

    // A payment that is final is shown also while its refunds cannot be read.
    await refresh().catch(() => draw(first, 0n, undefined));
    if (!signal.aborted) this.#follow(refresh);
  }
}
