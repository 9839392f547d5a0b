// What a payer reviews before paying: the key's recent payments to each payee, and what is doubtful about them.
import { describeEarlier, except, findPayments, purposeOf, search } from "./earlier.js";
import { raisesDoubt } from "./offer.js";
import { sumOf } from "./outputs.js";
import { sumRefunds } from "./refunds.js";
import { isCounted } from "./standing.js";
import { readUndecided } from "./undecided.js";
import { number, price } from "./values.js";

/**
 * @typedef {import("./earlier.js").Earlier} Earlier
 * @typedef {import("./marks.js").Order} Order
 * @typedef {import("./order.js").Wanted} Wanted
 *
 * @typedef {object} Account The key's payments to one payee of an order, newest first.
 * @property {import("./marks.js").Payee} payee
 * @property {Earlier[]} doubts Those that raise a doubt. Those with the payee's purpose come first.
 * @property {Earlier[]} others
 *
 * @typedef {object} Review
 * @property {Account[]} accounts
 * @property {Wanted[]} undecided The other orders to these payees that this browser has sent, and that can still be paid.
 * @property {Wanted[]} ended Those that have ended while no page of this browser looked.
 * @property {bigint} refunded What a single payee has sent back of the payments that raise a doubt.
 * @property {string} [limit] Why the search may have missed some payments.
 */

/** The most payments with a doubt that are listed for a single payee, and for a row of a table, and how many others follow them. */
const MaxDoubts = 20, MaxDoubtsOfRow = 3, MaxOthers = 3;

/**
 * Searches the payments that an order could repeat. A refund of the till or the wallet needs no search: checkRefund counts the others.
 * @type {(payer: string, order: Order) => ReturnType<typeof search>}
 */
export const searchFor = async (payer, order) => order.refundedBefore === undefined ? search(payer) : { rows: [], now: Date.now() };

/**
 * @param {Pick<Wanted, "id" | "payer" | "order">} wanted With the payees that it still has to pay.
 * @param {Awaited<ReturnType<typeof search>>} history
 * @param {object} facts
 * @param {number} facts.since As for raisesDoubt.
 * @param {(string | undefined)[]} [facts.own] The txids of the order itself.
 * @param {Earlier[]} [facts.known] Payments that the search may lack, because they are too old or a predecessor has made them.
 * @returns {Promise<Review>}
 */
export async function readReview(wanted, { rows, limit }, { since, own = [], known = [] }) {
  const { payer, order } = wanted, sent = await readUndecided(wanted), unseen = sent.flatMap(one => one.payments);
  const accounts = findPayments(rows, order.payees, own).map((found, at) => {
    const payee = order.payees[at], stored = unseen.filter(one => one.address === payee.address);
    const payments = [...except(stored, found),
      ...found.map(one => ({ ...one, orderId: stored.find(({ txid }) => txid === one.txid)?.orderId })),
      ...except(known, [...stored, ...found])];
    const isDoubt = (/** @type {Earlier} */ one) => raisesDoubt(order, payee, one, since);
    return { payee, doubts: byPurpose(payments.filter(isDoubt), payee).flat(), others: payments.filter(one => !isDoubt(one)) };
  });
  const isOpen = (/** @type {typeof sent[0]} */ { payments }) => payments.some(one => !one.isFinal && !isCounted(order, one));
  return {
    accounts,
    undecided: sent.filter(isOpen).map(one => one.wanted),
    ended: sent.filter(one => !one.wanted.order.isTable && one.payments.every(payment => payment.isFinal)).map(one => one.wanted),
    refunded: order.isTable ? 0n : await sumRefunds(payer, order, accounts[0].doubts.slice(0, MaxDoubts)),
    limit,
  };
}

/** @param {Review} review */
export const hasDoubt = ({ accounts, limit }) => limit !== undefined || accounts.some(one => one.doubts.length > 0);

/** @type {(payments: Earlier[], payee: Account["payee"]) => Earlier[][]} Returns those with the payee's purpose, and the others. */
export const byPurpose = (payments, payee) =>
  [true, false].map(isSame => payments.filter(one => (purposeOf(one) === purposeOf(payee)) === isSame));

/**
 * Returns the lines of the list for one payee. A line with a count stands for the payments with a doubt that have no line of their own.
 * @param {Account} account
 * @param {boolean} [isRow] Whether the payee is a row of a table.
 * @returns {(Earlier | { count: number, amount: bigint })[]}
 */
export function linesOf({ doubts, others }, isRow) {
  const most = isRow ? MaxDoubtsOfRow : MaxDoubts, rest = doubts.slice(most);
  return [...doubts.slice(0, most), ...rest.length > 0 ? [{ count: rest.length, amount: sumOf(rest) }] : [], ...others.slice(0, MaxOthers)];
}

/**
 * Returns the sentences above the buttons; empty if the list says everything.
 * @param {Order} order
 * @param {Review} review
 */
export function describeReview(order, { accounts, undecided, refunded }) {
  if (order.isTable) return describeRows(accounts);
  const [{ payee, doubts, others }] = accounts, isListed = (/** @type {Earlier} */ one) => undecided.some(({ id }) => id === one.orderId);
  const [same, different] = byPurpose(doubts.filter(one => !isListed(one)), payee), counted = others.filter(one => isCounted(order, one));
  const isPart = payee.reference && same.length > 0 && sumOf(same) < BigInt(payee.amount);
  return [
    counted.length > 0 && `You ${describeEarlier(counted)}. This request has counted that.`,
    same.length > 0 && `To this payee${payee.reference ? ", with this reference," : ""} you ${describeEarlier(same)}.`,
    different.length > 0 && `To this payee you ${same.length > 0 ? "also " : ""}${describeEarlier(different)}.`,
    refunded > 0n && `${price(refunded)} of it was sent back to you.`,
    (isPart || refunded > 0n) && "Others may have paid too, so only the payee knows what is due.",
  ].filter(Boolean).join(" ");
}

/** @param {Account[]} accounts */
function describeRows(accounts) {
  const count = accounts.filter(({ doubts }) => doubts.length > 0).length;
  const rows = accounts.length === 1 ? "this address" : `the addresses in ${number(count)} of these ${number(accounts.length)} rows`;
  return count === 0 ? "" : `You have paid or sent money to ${rows} before, as the list shows. This pays every row in full, as a new `
    + "period needs. To correct an earlier table, enter this one under that table's name.";
}
