// Decides what the pages say of an order and its table. Knows nothing of the page or the node.
import { sumOf } from "./outputs.js";
import { counted, price } from "./values.js";

/**
 * @typedef {import("./marks.js").Payee} Payee
 * @typedef {import("./wholeOrder.js").Whole} Whole
 * @typedef {Payee & { state?: string, isWarning?: boolean }} Row
 * @typedef {{ address: string, note?: string, asked: bigint, paid: bigint, isFinal: boolean }} Account
 *
 * @typedef {object} OrderState
 * @property {import("./screen.js").Tone} tone
 * @property {string} headline
 * @property {string} words
 * @property {[string, string | false][]} totals
 * @property {Row[]} rows
 * @property {boolean} mayClose Whether to offer the cancellation of the next rest.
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
  const difference = asked === 0n ? ", but is not in this table"
    : paid < asked ? `: ${price(asked - paid)} less than the table asks`
    : paid > asked ? `: ${price(paid - asked)} more than the table asks` : "";
  return { address, note, amount: Number(asked), state: got + difference, isWarning: asked !== paid };
}

/** @param {{ amount: number | bigint }[]} some */
const total = some => some.length > 0 && `${price(sumOf(some))} to ${counted(some.length, "payee")}`;

/** @param {{ isFinal: boolean } | undefined} payment */
const stateOf = payment => !payment ? "not paid" : payment.isFinal ? "paid" : "not final yet";

/**
 * @param {Whole} whole
 * @param {Payee[]} payees The table with which the order was read; empty without one.
 * @param {string} paidHeadline
 * @returns {OrderState}
 */
export function describeOrder(whole, payees, paidHeadline) {
  const { stage, payments, rows, strangers, due, isClosed, nextId } = whole, hasTable = payees.length > 0, isChanged = strangers.length > 0;
  const accounts = isChanged ? compareByAddress(payees, payments) : [];
  const differences = (/** @type {bigint} */ sign) =>
    accounts.map(({ asked, paid }) => ({ amount: sign * (asked - paid) })).filter(({ amount }) => amount > 0n);
  const unpaid = isChanged ? differences(1n) : payees.filter((_, at) => !rows[at]), excess = differences(-1n);
  const isOtherwise = accounts.some(({ asked, paid }) => paid > 0n && paid !== asked);
  const headline = isOtherwise ? "Paid with other amounts" : payments.length > 0 ? "Partly paid" : "Not paid";
  const needsOtherName = (stage === "complete" || stage === "ended") && unpaid.length > 0 && !due;

  /** @returns {[import("./screen.js").Tone, string, string]} */
  function judge() {
    if (stage === "unused")
      return ["unsure", "Not known", "This node has no transaction of this order any more. Another node may have one."];
    if (stage === "pending") return ["pending", "Not final yet", "The node holds a transaction of this order, which is not final yet."];
    if (stage === "open") {
      return ["short", headline, due || !hasTable ? "The rest can still be paid, with the same table and name, or be cancelled."
        : "This name was begun with other rows, or with another sequence of them. Enter that table to finish it. "
          + "Or cancel its rest; this page then shows what is still due."];
    }

    if (payments.length === 0) return ["undone", "Cancelled", "Nothing was paid under this id, and it pays nothing any more."];
    if (needsOtherName) {
      return ["short", headline, isClosed
        ? "This name is closed, and pays nothing more. Put only the amounts that are not paid into a table with another name."
        : `This name has paid other rows, so it cannot pay this table. Close it first, which cancels ${nextId}. `
          + "Then put only the amounts that are not paid into a table with another name."];
    }

    if (due) return ["short", headline, "The other rows are not paid, unless you pay them now."];
    if (excess.length > 0) return ["over", headline, "Nothing more is due. Some addresses have got more than this table asks."];
    if (isChanged) return ["sent", paidHeadline, "Each address has got what this table asks, but with other references or in other rows."];
    if (hasTable) return ["sent", paidHeadline, "It is final. To pay the same table again, give it another name."];
    if (stage === "complete") return ["sent", paidHeadline, "It is final."];
    return ["short", headline, "The rest was cancelled. With the same table and name, the wallet shows the rows that are not paid."];
  }

  const [tone, title, words] = judge();
  return {
    tone,
    headline: title,
    words,
    totals: [["Paid", total(payments.filter(one => one.isFinal))], ["Not final yet", total(payments.filter(one => !one.isFinal))],
      ["Not paid", total(unpaid)], ["Paid too much", total(excess)]],
    rows: isChanged ? accounts.map(rowOf)
      : hasTable ? payees.map((payee, at) => ({ ...payee, state: stateOf(rows[at]), isWarning: !rows[at] }))
      : payments.map(payment => ({ ...payment, state: stateOf(payment) })),
    mayClose: needsOtherName && !isClosed,
  };
}
