// Reminds the payer of the payments that this browser has sent, and whose end it has not seen. Paying once does not depend on that.
import { lookUp, MaxNames } from "./claims.js";
import { make, patch } from "./dom.js";
import { isFinal } from "./final.js";
import { Cancelled, nameOf, partsOf } from "./marks.js";
import * as oldJournal from "./oldJournal.js";
import { send } from "./order.js";
import { sumOf } from "./outputs.js";
import { quoted } from "./screen.js";
import { EarlierRequests } from "./standing.js";
import { genesis } from "./url.js";
import { counted, price } from "./values.js";

/** @typedef {import("./order.js").Wanted} Wanted */

/** @param {string} payer */
const prefixOf = payer => `bloomcoin.undecided.${genesis}.${payer}.`;

/** @param {Wanted} wanted */
export function remember(wanted) {
  try {
    localStorage.setItem(prefixOf(wanted.payer) + wanted.id, JSON.stringify({ ...wanted, amount: `${wanted.amount}`, isSent: true }));
  } catch {
    // The storage is full. The page's URL still has the id.
  }
}

/** @param {Wanted} wanted */
export const forgetOrder = ({ payer, id }) => localStorage.removeItem(prefixOf(payer) + id);

/** @type {(payer: string) => Wanted[]} */
export const listRemembered = payer => Object.keys(localStorage).filter(name => name.startsWith(prefixOf(payer)))
  .flatMap(name => JSON.parse(localStorage.getItem(name) ?? "[]")).map(wanted => ({ ...wanted, amount: BigInt(wanted.amount) }));

/** @type {(payer: string) => Promise<Wanted[]>} */
export const listUndecided = async payer => [...listRemembered(payer), ...await oldJournal.list(payer, entry => !entry.block)];

/** @type {(payer: string, id: string) => Wanted | undefined} The page's own entry in the browser's history survives a reload too. */
export const findWanted = (payer, id) => [...listRemembered(payer), history.state].find(one => one?.id === id && one.payer === payer);

/**
 * Records the wish to cancel a payment, before the cancellation has reached any node.
 * @param {Wanted} wanted
 */
export function rememberCancelling({ payer, id }) {
  for (const one of listRemembered(payer)) if (one.id === id) remember({ ...one, isCancelling: true });
}

/**
 * Returns the other orders to the payees of an order that this browser has sent, each with what it pays them or can still pay them.
 * @param {Pick<Wanted, "id" | "payer" | "order">} wanted
 * @returns {Promise<{ wanted: Wanted, payments: import("./earlier.js").Earlier[] }[]>}
 */
export async function readUndecided({ id, payer, order }) {
  const addresses = new Set(order.payees.map(one => one.address));
  const isPayee = (/** @type {{ address: string }} */ one) => addresses.has(one.address);
  const others = (await listUndecided(payer)).filter(other => other.id !== id && other.order.payees.some(isPayee));
  return Promise.all(others.map(async wanted => {
    const parts = partsOf(wanted.order), names = await Promise.all(parts.slice(0, MaxNames).map((_, at) => nameOf(wanted.id, at)));
    const { claims } = await lookUp(payer, names), begun = wanted.begunAt ? new Date(wanted.begunAt).toISOString() : undefined;
    const isCancelled = claims.some(one => names.includes(one.name) && one.digest === Cancelled && isFinal(one.block));
    const entry = /** @type {oldJournal.Entry} */ (wanted), old = "hex" in wanted && await oldJournal.isKnown(entry) ? entry : undefined;
    const payments = parts.flatMap(({ payees }, at) => {
      const claim = claims.find(one => one.name === names[at] && one.digest !== Cancelled), txid = (old ?? claim)?.txid;
      const state = { orderId: wanted.id, txid, time: claim?.block?.time ?? begun, isFinal: isFinal(claim?.block) };
      return isCancelled && !claim ? []
        : payees.filter(isPayee).map(payee => ({ ...payee, ...state, amount: wanted.order.isAll ? wanted.amount : payee.amount }));
    });
    return { wanted, payments };
  }));
}

/**
 * Follows, pays or cancels a payment, also one from the old journal.
 * @type {typeof send}
 */
export async function decide(wanted, means) {
  if ("hex" in wanted) return oldJournal.finish(/** @type {oldJournal.Entry} */ (wanted), means);
  const result = await send(wanted, means);
  if (result.outcome !== "open") forgetOrder(wanted);
  return result;
}

/** @param {{ id: string }} wanted */
export const fragmentOf = ({ id }) => `order=${encodeURIComponent(id)}`;

/** @param {Wanted} wanted Returns the subject of a sentence about it. */
export function nameUndecided({ id, amount, order }) {
  const name = order.isTable ? order.table?.id ?? id : order.payees[0].reference;
  return [`Your payment of ${price(amount)}`, ...name ? [' for "', quoted(name), '"'] : []];
}

/**
 * Returns a notice of a payment that is not decided. It asks the node, and signs nothing.
 * @param {Wanted} wanted
 */
export function notice(wanted) {
  const state = make("p", { className: "state open" });
  const sumIn = (/** @type {import("./marks.js").Payee[]} */ paid) => `${price(sumOf(paid))} to ${counted(paid.length, "payee")} is final`;

  /** @param {import("./marks.js").Payee[]} paid */
  const showOpen = (paid = []) => patch(state, [...nameUndecided(wanted),
    paid.length > 0 ? ` is partly made: ${sumIn(paid)}. ` : " is not final yet, and can still be made. ",
    make("a", { href: `wallet#${fragmentOf(wanted)}` }, "Finish or cancel it")]);
  const show = (/** @type {import("./order.js").Result} */ { outcome, paid = [] }) => {
    if (outcome === "open") return showOpen(paid);
    state.className = "state final";
    patch(state, [...nameUndecided(wanted),
      ...outcome === "paid" ? [" is final now.", wanted.order.isRequest && ` Are you asked for it again? ${EarlierRequests}`]
      : wanted.order.isTable ? [" has ended. ", make("a", { href: `wallet#${fragmentOf(wanted)}` }, "See who is paid")]
      : [" was not made."]]);
  };
  showOpen();

  // After a failure, the notice is still true.
  decide(wanted, { report: (_progress, _reason, paid) => showOpen(paid) }).then(show, () => undefined);
  return make("section", { className: "undecided", role: "status" }, state);
}
