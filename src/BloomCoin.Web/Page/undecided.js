// Reminds the payer of the payments that this browser has sent, and whose end it has not seen. Paying once does not depend on that.
import { make, patch } from "./dom.js";
import * as oldJournal from "./oldJournal.js";
import { send } from "./order.js";
import { sumOf } from "./outputs.js";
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

/**
 * Returns a notice of a payment that is not decided. It asks the node, and signs nothing.
 * @param {Wanted} wanted
 * @param {boolean} isBeside Whether the payer is asked for another payment to the same payee. Stored bytes are not submitted then.
 */
export function notice(wanted, isBeside = false) {
  const payment = `Your payment of ${price(wanted.amount)}${isBeside ? " to the same payee" : ""}`;
  const state = make("p", { className: "state open" });
  const sumIn = (/** @type {import("./marks.js").Payee[]} */ paid) => `${price(sumOf(paid))} to ${counted(paid.length, "payee")} is final`;

  /** @param {import("./marks.js").Payee[]} paid */
  const showOpen = (paid = []) => patch(state, [
    paid.length > 0 ? `${payment} is partly made: ${sumIn(paid)}. ` : `${payment} is not final yet, and can still be made. `,
    make("a", { href: `wallet#${fragmentOf(wanted)}` }, "Finish or cancel it")]);
  const show = (/** @type {import("./order.js").Result} */ { outcome, paid = [] }) => {
    if (outcome === "open") return showOpen(paid);
    state.className = "state final";
    patch(state, outcome === "paid" ? [`${payment} is final now.`]
      : wanted.order.isTable ? [`${payment} has ended. `, make("a", { href: `wallet#${fragmentOf(wanted)}` }, "See who is paid")]
      : [`${payment} was not made.`]);
  };
  showOpen();

  // After a failure, the notice is still true.
  if (!isBeside || !("hex" in wanted)) decide(wanted, { report: (_progress, _reason, paid) => showOpen(paid) }).then(show, () => undefined);
  return make("section", { className: "undecided", role: "status" }, state);
}
