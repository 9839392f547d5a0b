// Reads what the outputs of a transaction do: its mark, its payees and its change.
import { getFromAny } from "./knowledge.js";
import { Cancelled } from "./marks.js";

/**
 * @typedef {import("./marks.js").Payee & { change?: boolean }} Output With change, it pays an address that has paid the transaction.
 *
 * @typedef {object} Transaction As the API describes it.
 * @property {string} txid
 * @property {number} bytes
 * @property {boolean} [coinbase]
 * @property {{ output: string, amount?: number, address?: string, signer?: string }[]} inputs
 * @property {Output[]} outputs
 * @property {number} [fee]
 * @property {import("./signers.js").Signers} [new_signers]
 */

const MaxCached = 1000;

/** @type {Map<string, Transaction>} A txid fixes the contents, so they are read once. */
const cached = new Map();

/**
 * @param {string} txid
 * @returns {Promise<Transaction>}
 */
export async function readTransaction(txid) {
  const transaction = cached.get(txid) ?? (await getFromAny(`transactions/${txid}`)).transaction;
  if (cached.size === MaxCached) cached.clear();
  cached.set(txid, transaction);
  return transaction;
}

/** @param {Transaction} transaction Returns the name and digest of the order that it pays, if its first output holds them. */
export const markOf = ({ coinbase, inputs, outputs: [first, second] }) =>
  !coinbase && inputs.length > 0 && first?.amount === 0 && second?.amount > 0 ? first.address : undefined;

/** @param {Transaction} transaction */
export const isCancellation = transaction => markOf(transaction)?.endsWith(Cancelled) === true;

/** @param {Transaction} transaction Returns whether it sets the signers of its payer, and pays nobody else. */
export const isChangeOfSigners = ({ new_signers: signers, outputs }) =>
  signers !== undefined && outputs.every(output => output.change || output.amount === 0);

/**
 * Returns the outputs that are payments. If all return to the payer, the first one is a payment to one's own address, and no change.
 * @param {Transaction} transaction
 */
export function payeesOf(transaction) {
  const paid = transaction.outputs.filter(output => output.amount > 0), payees = paid.filter(one => !one.change || one.reference);
  return payees.length > 0 || isCancellation(transaction) || isChangeOfSigners(transaction) ? payees : paid.slice(0, 1);
}

/**
 * Returns whether a transaction pays some payees, in their sequence. Its mark does not prove that, because nodes never check a digest.
 * @param {Transaction} transaction
 * @param {import("./marks.js").Payee[]} payees
 * @param {boolean} [isAll] Whether any amount will do.
 */
export function pays(transaction, payees, isAll) {
  const paid = transaction.outputs.filter(output => output.amount > 0);
  return payees.every(({ address, amount, reference }, at) =>
    paid[at]?.address === address && (isAll || paid[at].amount === amount) && (paid[at].reference ?? "") === (reference ?? ""));
}

/** @param {{ amount: number | bigint }[]} payees */
export const sumOf = payees => payees.reduce((sum, payee) => sum + BigInt(payee.amount), 0n);
