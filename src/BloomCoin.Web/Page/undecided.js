// Reminds the payer of the payments that this browser has sent, and whose end it has not seen. Paying once does not depend on that.
import { make } from "./dom.js";
import * as oldJournal from "./oldJournal.js";
import { send } from "./order.js";
import { genesis } from "./url.js";
import { price } from "./values.js";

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

/** @param {Wanted} wanted */
export const fragmentOf = ({ id }) => `order=${encodeURIComponent(id)}`;

/**
 * Returns a notice of a payment that is not decided. It asks the node, and signs nothing.
 * @param {Wanted} wanted
 * @param {boolean} isBeside Whether the payer is asked for another payment to the same payee. Stored bytes are not submitted then.
 */
export function notice(wanted, isBeside = false) {
  const payment = `Your payment of ${price(wanted.amount)}${isBeside ? " to the same payee" : ""}`;
  const state = make("p", { className: "state open" }, `${payment} is not final yet, and can still be made. `,
    make("a", { href: `wallet#${fragmentOf(wanted)}` }, "Finish or cancel it"));
  const show = (/** @type {import("./order.js").Result} */ { outcome }) => {
    if (outcome === "open") return;
    [state.className, state.textContent] = ["state final", `${payment} ${outcome === "paid" ? "is final now" : "was not made"}.`];
  };
  if (!isBeside || !("hex" in wanted)) decide(wanted, {}).then(show, () => undefined);   // after a failure, the notice is still true
  return make("section", { className: "undecided", role: "status" }, state);
}
