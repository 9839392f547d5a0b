// Says who is paid under an id, who is not, and what is undecided (spec/payments 4). Only the outputs of the claims say who is paid.
import { lookUp, MaxNames } from "./claims.js";
import { isFinal } from "./final.js";
import { Cancelled, countParts, digestOf, lineOf, nameOf, restId, restOf } from "./marks.js";
import { payeesOf, readTransaction } from "./outputs.js";

/**
 * @typedef {import("./claims.js").Claim} Claim
 * @typedef {import("./marks.js").Order} Order
 * @typedef {import("./outputs.js").Output & { txid: string, isFinal: boolean }} Payment
 *
 * @typedef {"unused" | "pending" | "open" | "complete" | "ended"} Stage An order is pending while one of its claims is not final, open if
 * its next part has no claim, and ended if a cancellation or another order has one of its parts.
 *
 * @typedef {object} Whole An order, together with the orders that pay its rest.
 * @property {string} id
 * @property {Stage} stage Pending or open if one of these orders is, and otherwise that of the last one that has not closed the name.
 * @property {string[]} openIds The ids of those that are pending or open.
 * @property {string[]} endedIds The ids of the others.
 * @property {string} nextId The first of their ids that has no claim.
 * @property {boolean} isClosed Whether one of these orders was cancelled before it had paid anybody. No further rest is paid then.
 * @property {boolean} [isBehind] Whether the node that knows no further claim says that it is not current.
 * @property {import("./signers.js").Signers} [signers] Those that one of its transactions sets.
 * @property {Claim[]} claims
 * @property {Payment[]} payments
 * @property {(Payment | undefined)[]} rows What pays each row of the table; empty without a table.
 * @property {Payment[]} strangers The payments that are no row of the table.
 * @property {{ id: string, order: Order, paidParts: number }} [due] What pays the other rows, and nobody twice.
 */

/**
 * @param {string} payer
 * @param {string} id
 * @param {Order} [table] What the payer wants the id to pay.
 * @returns {Promise<Whole>}
 */
export async function readWhole(payer, id, table) {
  const rows = table?.payees.map(() => undefined) ?? [];

  /** @type {Whole} */
  const whole =
    { id, stage: "unused", openIds: [], endedIds: [], nextId: id, isClosed: false, claims: [], payments: [], rows, strangers: [] };
  let order = table;

  // Reads on after a rest that has closed the name, because wallets have paid later ones.
  for (let count = 0; ; whole.nextId = restId(id, ++count)) {
    const { nextId } = whole, { stage, claims, isBehind } = await readParts(payer, nextId, whole.claims);
    if (stage === "unused") {
      const mayBegin = whole.openIds.length === 0 && !whole.isClosed;
      return { ...whole, isBehind, due: mayBegin ? order && { id: nextId, order, paidParts: 0 } : whole.due };
    }

    const found = claims.filter(claim => claim !== undefined), closes = found[0].digest === Cancelled && stage !== "pending";
    whole.claims.push(...found);
    for (const claim of found) await addPayments(whole, claim, table);
    const isOpen = stage === "open" || stage === "pending", areOthersEnded = whole.openIds.length === 0;
    (isOpen ? whole.openIds : whole.endedIds).push(nextId);
    whole.isClosed ||= closes;
    if (closes && count > 0) continue;
    if (stage === "pending" || areOthersEnded) whole.stage = stage;

    // A begun order is continued only if no other one can have paid, or can still pay, the same rows.
    whole.due = stage === "open" && areOthersEnded && order && await digestOf(order) === found[0].digest
      ? { id: nextId, order, paidParts: claims.indexOf(undefined) } : undefined;
    order = table && whole.strangers.length === 0 && whole.rows.includes(undefined) ? restOf(table, at => !whole.rows[at]) : undefined;
  }
}

/**
 * Reads every part of an id, because a cancellation can lie between paid parts.
 * @param {string} payer
 * @param {string} id
 * @param {Claim[]} seen A node below their final blocks is behind.
 * @returns {Promise<{ stage: Stage, claims: (Claim | undefined)[], isBehind: boolean }>}
 */
async function readParts(payer, id, seen) {
  /** @type {(Claim | undefined)[]} */
  const claims = [];
  let isBehind = false;
  for (let count = 1; claims.length < count; count = countParts(claims[0]?.digest ?? Cancelled)) {
    const since = [...seen, ...claims].reduce((most, one) => one?.block && isFinal(one.block) ? Math.max(most, one.block.height) : most, 0);
    const length = Math.min(MaxNames, count - claims.length);
    const names = await Promise.all(Array.from({ length }, (_, at) => nameOf(id, claims.length + at)));
    const funds = await lookUp(payer, names, one => one.height >= since && one.claims.some(claim => claim.name === names[0]));
    if (funds.height < since) throw new Error("The node is behind.");
    isBehind = funds.isBehind;
    claims.push(...names.map(name => funds.claims.find(claim => claim.name === name)));
  }

  const [first] = claims, end = claims.findIndex(claim => claim?.digest !== first?.digest || claim?.digest === Cancelled);
  const stage = !first ? "unused" : claims.some(claim => claim && !isFinal(claim.block)) ? "pending"
    : end < 0 ? "complete" : claims[end] ? "ended" : "open";
  return { stage, claims, isBehind };
}

/**
 * Adds the payments of a claim, and gives each to the first equal row that has none.
 * @param {Whole} whole
 * @param {Claim} claim
 * @param {Order} [table]
 */
async function addPayments(whole, { txid, digest, block }, table) {
  if (digest === Cancelled) return;
  const { payments, rows, strangers } = whole, transaction = await readTransaction(txid), payees = payeesOf(transaction);
  whole.signers ??= transaction.new_signers;
  const unpaid = table?.payees.map((payee, at) => rows[at] ? "" : lineOf(payee)) ?? [];
  for (const output of transaction.outputs.filter(one => one.amount > 0)) {
    const at = unpaid.indexOf(lineOf(output)), payment = { ...output, txid, isFinal: isFinal(block) };
    if (at >= 0) [rows[at], unpaid[at]] = [payment, ""];
    else if (table && !output.change) strangers.push(payment);
    if (at >= 0 || payees.includes(output)) payments.push(payment);
  }
}
