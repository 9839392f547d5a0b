// Works out what has become of a till's request, from the history of its address. Knows nothing of the page.
import { isRefund } from "./marks.js";

/**
 * @typedef {object} Payment An output that pays a request.
 * @property {string} output
 * @property {number} amount
 * @property {"pending" | "contested" | "in_block" | "final" | "undone"} state
 * @property {string} [payer] Missing if several addresses paid together.
 * @property {number} [refunded] The units that the till's key has sent back, final or not.
 * @property {number} [refundedFinally] Those of them that are final.
 * @property {number} [refundFees] What refunds have cost until its last one. A key that has nothing else takes that from the refund.
 *
 * @typedef {object} Row A transaction of the history, as the API describes it.
 * @property {string} txid
 * @property {number} sent
 * @property {string} time
 * @property {number} [fee]
 * @property {number} [height]
 * @property {boolean} [final]
 * @property {boolean} [contested]
 * @property {string} [other]
 * @property {boolean} [and_others]
 * @property {{ output: string, to: string, amount: number, reference?: string }[]} [payments]
 *
 * @typedef {"waiting" | "pending" | "short" | "paid" | "over" | "twice" | "undone" | "refunding" | "refunded_part"
 *   | "refunded"} Outcome
 */

/**
 * Returns the reference of the refund of an output. By it, every device with the history knows what was refunded.
 * @param {string} output
 */
export const refundReference = output => `Refund ${output.slice(0, 12)}:${output.split(":")[1]}`;

/**
 * Returns the units that the address has sent back for an output.
 * @param {Row[]} rows
 * @param {string} output
 */
export const refundedOf = (rows, output) => rows.filter(row => row.sent > 0).flatMap(row => row.payments ?? [])
  .filter(payment => payment.reference === refundReference(output)).reduce((sum, payment) => sum + payment.amount, 0);

/** @param {Row} row */
const heightOf = row => row.height ?? Infinity;

/**
 * Returns the fees of all refunds that the address has made since it received an output. A key without other coins has paid them from that
 * output, whichever sale they were for.
 * @param {Row[]} rows
 * @param {string} output
 */
export function refundFeesSince(rows, output) {
  const since = rows.find(row => output.startsWith(row.txid))?.height ?? Infinity;
  return rows.filter(row => row.sent > 0 && heightOf(row) >= since && row.payments?.some(one => isRefund({ payees: [one] })))
    .reduce((sum, row) => sum + (row.fee ?? 0), 0);
}

/**
 * Returns the most that fees can have taken from the refunds of an output.
 * @param {Row[]} rows
 * @param {string} output
 */
export function refundFeesOf(rows, output) {
  const until = Math.max(...rows.filter(row => refundedOf([row], output) > 0).map(heightOf));
  return refundFeesSince(rows.filter(row => heightOf(row) <= until), output);
}

/**
 * Returns the outputs that have exactly a reference, oldest first. One transaction can pay several requests.
 * @param {Row[]} rows Newest first.
 * @param {string} reference
 * @returns {Payment[]}
 */
export const findPayments = (rows, reference) => rows.toReversed().filter(row => row.sent === 0).flatMap(row => (row.payments ?? [])
  .filter(payment => payment.reference === reference)
  .map(({ output, amount }) => ({
    output,
    amount,
    state: row.final ? "final" : row.height !== undefined ? "in_block" : row.contested ? "contested" : "pending",
    payer: row.and_others ? undefined : row.other,
    refunded: refundedOf(rows, output),
    refundFees: refundFeesOf(rows, output),
    refundedFinally: refundedOf(rows.filter(one => one.final), output),
  })));

/** @param {Pick<Payment, "amount" | "refunded" | "refundFees">} payment */
export const netOf = ({ amount, refunded = 0, refundFees = 0 }) => refunded === 0 || amount - refunded > refundFees ? amount - refunded : 0;

/** @param {Payment} payment */
export const isRefunding = ({ refunded = 0, refundedFinally = 0 }) => refunded > refundedFinally;

/**
 * Adds the payments of a request up. Only final ones make it paid.
 * @param {number} asked
 * @param {Payment[]} payments
 * @returns {{ outcome: Outcome, final: number, coming: number }} With the units that are final, and those that are not yet.
 */
export function tally(asked, payments) {
  const inState = (/** @type {Payment["state"][]} */ ...states) => payments.filter(payment => states.includes(payment.state));
  const sum = (/** @type {Payment[]} */ some) => some.reduce((total, payment) => total + netOf(payment), 0);
  const final = sum(inState("final")), coming = sum(inState("pending", "contested", "in_block"));
  const inFull = inState("final").filter(payment => netOf(payment) >= asked).length;

  /** @type {Outcome} */
  const outcome = inFull > 1 ? "twice"
    : final > asked ? "over"
    : final === asked ? "paid"
    : final + coming >= asked ? "pending"
    : inState("final").some(isRefunding) ? "refunding"
    : final + coming > 0 ? (payments.some(payment => payment.refunded) ? "refunded_part" : "short")
    : inState("final").length > 0 ? "refunded"
    : payments.length > 0 ? "undone"
    : "waiting";
  return { outcome, final, coming };
}
