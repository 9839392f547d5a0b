// Decides what the pages say of an order and its table. Other names may have paid the same rows, so it never says what is due. Knows
// nothing of the page or the node.
import { timeOf } from "./earlier.js";
import { sumOf } from "./outputs.js";
import { describeSigners } from "./signers.js";
import { counted, price } from "./values.js";

/**
 * @typedef {import("./marks.js").Payee} Payee
 * @typedef {import("./wholeOrder.js").Whole} Whole
 * @typedef {Payee & { state?: string, isWarning?: boolean, more?: import("./screen.js").Child }} Row
 * @typedef {{ address: string, note?: string, asked: bigint, paid: bigint, isFinal: boolean }} Account
 *
 * @typedef {object} OrderState
 * @property {import("./screen.js").Tone} tone
 * @property {string} headline
 * @property {string} words
 * @property {[string, string | false][]} totals
 * @property {Row[]} rows
 * @property {Row[]} [less] For each address, by how much the name has paid less than the table asks.
 * @property {"rest" | "close" | "done"} main The main button. Closing cancels the next rest. None of them signs without asking.
 */

/**
 * Returns for each address what a table asks and what its name has paid. A correction can change any other cell of a row.
 * @param {Payee[]} payees
 * @param {import("./wholeOrder.js").Payment[]} payments
 */
function compareByAddress(payees, payments) {
  /** @type {Map<string, Account>} */
  const accounts = new Map();
  const accountOf = (/** @type {Payee} */ { address, note }) => {
    const account = accounts.get(address) ?? { address, note, asked: 0n, paid: 0n, isFinal: true };
    accounts.set(address, account);
    return account;
  };
  for (const payee of payees) accountOf(payee).asked += BigInt(payee.amount);
  for (const payment of payments) {
    const account = accountOf(payment);
    account.paid += BigInt(payment.amount);
    account.isFinal &&= payment.isFinal;
  }

  return [...accounts.values()];
}

/** @type {(account: Account) => Row} */
function rowOf({ address, note, asked, paid, isFinal }) {
  const got = `${isFinal ? "has got" : "gets, not final yet,"} ${price(paid)} under this name`;
  const comparison = asked === 0n ? ", but is not in this table"
    : paid < asked ? `: ${price(asked - paid)} less than the table asks`
    : paid > asked ? `: ${price(paid - asked)} more than the table asks` : "";
  return { address, note, amount: Number(asked), state: got + comparison, isWarning: asked !== paid };
}

/** @param {{ amount: number | bigint }[]} some */
const total = some => some.length > 0 && `${price(sumOf(some))} to ${counted(some.length, "payee")}`;

/** @param {{ isFinal: boolean } | undefined} payment */
const stateOf = payment => !payment ? "nothing under this name" : payment.isFinal ? "paid" : "not final yet";

/** @param {{ amount: number | bigint }[]} some */
const difference = some => some.length > 0 && `${total(some)}, under this name`;

/** @param {Whole} whole */
const totalsOf = ({ payments }) => /** @type {OrderState["totals"]} */ (
  [["Paid", total(payments.filter(one => one.isFinal))], ["Not final yet", total(payments.filter(one => !one.isFinal))]]);

/**
 * @param {Whole} whole
 * @param {Payee[]} payees The table with which the order was read; empty without one.
 * @param {string} paidHeadline
 * @returns {OrderState}
 */
export function describeOrder(whole, payees, paidHeadline) {
  const { stage, rows, strangers, isClosed } = whole, isSame = strangers.length === 0 && rows.every(Boolean);

  // The differences of a closed name are paid under other names, so they can be out of date.
  const hasEnded = stage === "complete" || stage === "ended";
  return payees.length === 0 || (isClosed && hasEnded && !isSame)
    ? describeAlone(whole, paidHeadline, payees.length > 0) : describeTable(whole, payees, paidHeadline);
}

/**
 * Returns what a payer reads first who has entered a table under a name that is used; undefined if that name has paid nobody.
 * @param {Whole} whole
 * @returns {{ fact: string, ways: string[] } | undefined}
 */
export function describeUsedName({ payments, claims, isClosed }) {
  if (payments.length === 0) return undefined;
  const paid = payments.filter(one => one.isFinal), last = claims.find(claim => claim.txid === paid.at(-1)?.txid)?.block;
  const fact = last ? `paid ${price(sumOf(paid))} on ${timeOf(last)}` : `sent ${price(sumOf(payments))}, which is not final yet`;
  return {
    fact: `This name ${fact}. Nothing was sent just now.`,
    ways: ["A new period, such as the next month, needs a new name.",
      `A correction pays only the differences. ${isClosed ? "This name is closed, so pay them under another name."
        : "This page shows them when you enter the corrected table under this name."}`],
  };
}

/** @typedef {[import("./screen.js").Tone, string, string]} Verdict */

/** @type {(whole: Whole) => Verdict | undefined} Returns what an order says whatever its table asks; undefined if that matters. */
function judgeAny({ stage, payments, signers, due }) {
  if (stage === "unused")
    return ["unsure", "Not known", "This node has no transaction of this order any more. Another node may have one."];
  if (stage === "pending") return ["pending", "Not final yet", "The node holds a transaction of this order, which is not final yet."];
  if (stage === "open" || payments.length > 0 || due) return undefined;
  return signers ? ["sent", "Change of signers", `It is final, and has given the address ${describeSigners(signers)}. It pays nobody.`]
    : ["undone", "Cancelled", "Nothing was paid under this id, and it pays nothing any more. To pay a table, give it a new name."];
}

/**
 * Says only what an order has paid.
 * @param {Whole} whole
 * @param {string} paidHeadline
 * @param {boolean} hasOtherTable Whether the payer has entered a table that the order has not paid as it is.
 * @returns {OrderState}
 */
function describeAlone(whole, paidHeadline, hasOtherTable) {
  const { stage, payments, isClosed } = whole;

  /** @type {Verdict} */
  const [tone, headline, words] = judgeAny(whole) ?? (
    stage === "open" ? ["short", "Partly paid", "The rest can still be paid, with the same table and name, or be cancelled."]
    : stage === "complete" && !hasOtherTable ? ["sent", paidHeadline, "It is final."]
    : isClosed ? ["sent", "This name is closed", "It has paid the amounts below, and pays nothing more. Other names may have paid the "
      + "same payees since. In the wallet, \"Save as a table\" lists all your payments."]
    : ["short", "Partly paid", "The rest was cancelled. With the same table and name, the wallet shows which rows this name has paid."]);
  return { tone, headline, words, totals: totalsOf(whole), rows: payments.map(one => ({ ...one, state: stateOf(one) })), main: "done" };
}

/**
 * Compares an order with a table.
 * @param {Whole} whole
 * @param {Payee[]} payees
 * @param {string} paidHeadline
 * @returns {OrderState}
 */
function describeTable(whole, payees, paidHeadline) {
  const { stage, payments, rows, strangers, due } = whole, isChanged = strangers.length > 0;
  const accounts = isChanged ? compareByAddress(payees, payments) : [];
  const differences = (/** @type {bigint} */ sign) =>
    accounts.map(({ address, note, asked, paid }) => ({ address, note, amount: Number(sign * (asked - paid)) }))
      .filter(({ amount }) => amount > 0);
  const less = isChanged ? differences(1n) : payees.filter((_, at) => !rows[at]), more = differences(-1n);
  const partly = accounts.some(({ asked, paid }) => paid > 0n && paid !== asked) ? "Paid with other amounts" : "Partly paid";
  const mayClose = (stage === "complete" || stage === "ended") && less.length > 0 && !due;

  /** @returns {Verdict} */
  function judge() {
    if (due) return ["short", partly, "This name has not paid the other rows. Other names may have paid them."];
    if (stage === "open") {
      return ["short", partly, "This name was begun with other rows, or with another sequence of them. Enter that table to finish it, "
        + "or cancel its rest."];
    }

    if (mayClose) {
      return ["short", partly, "This name has paid other rows, so it cannot pay this table. The differences count only this name, and "
        + "other names may have paid them. If you still owe something, close this name, and pay that under another name."];
    }

    if (more.length > 0) return ["over", partly, "Under this name, some addresses have got more than this table asks, and none less."];
    if (isChanged) return ["sent", paidHeadline, "Each address has got what this table asks, but with other references or in other rows."];
    return ["sent", paidHeadline, "It is final."];
  }

  const [tone, headline, words] = judgeAny(whole) ?? judge();
  return {
    tone,
    headline,
    words,
    totals: [...totalsOf(whole), ["Less than asked", difference(less)], ["More than asked", difference(more)]],
    rows: isChanged ? accounts.map(rowOf) : payees.map((payee, at) => ({ ...payee, state: stateOf(rows[at]), isWarning: !rows[at] })),
    less,
    main: due ? "rest" : mayClose ? "close" : "done",
  };
}
