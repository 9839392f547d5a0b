// Replaces the key of the wallet's address. The new key counts only after its saved file was read again, and the browser keeps both keys
// until the change is final.
import { get } from "./api.js";
import { toHex } from "./bytes.js";
import { lookUp } from "./claims.js";
import { make, replace } from "./dom.js";
import { isFinal } from "./final.js";
import { fromFile, newKey, replaceStored, textOf } from "./keys.js";
import { fileNameOf, saveKeyButton } from "./keySetup.js";
import { changeTo, findRekeyFault, isSigner, otherSigners } from "./keyState.js";
import { nameOf } from "./marks.js";
import { NotPaid, send } from "./order.js";
import { readTransaction } from "./outputs.js";
import { fault, sentence } from "./screen.js";
import { findKeyFault, listKeys, readRecord } from "./signers.js";
import { genesis } from "./url.js";

/**
 * @typedef {import("./order.js").Signer & { publicKey: string, file: string, unlock?: unknown }} Key
 * @typedef {import("./signers.js").Signers} Signers
 * @typedef {{ id: string, file: string, publicKey: string, since?: number }} Change With the new key, and the height at which the signers
 * were set that it replaces.
 */

/** @param {Key} key */
const storedAs = key => `bloomcoin.rekey.${genesis}.${key.address}.${key.publicKey}`;

/** Holds the new public key from the end of a change until the user has read that, in any tab. */
const Unread = `bloomcoin.rekeyed.${genesis}`;

/** @type {(key: Key) => Change | null} */
export const findBegun = key => JSON.parse(localStorage.getItem(storedAs(key)) ?? "null");

/** @param {Key} key */
export const forgetRekey = key => localStorage.removeItem(storedAs(key));

/** @type {(claim: { txid: string }, change: Change) => Promise<boolean>} Anybody with the old key can use the id for something else. */
const isMadeBy = async ({ txid }, { publicKey }) => readRecord((await readTransaction(txid)).outputs)?.keys.includes(publicKey) === true;

/**
 * Returns whether another change is final, and has left neither key a signer. A node that is behind can show signers from before the key.
 * @type {(key: Key, change: Change, signers: Signers | undefined) => Promise<boolean>}
 */
const isOvertaken = async (key, { publicKey, since = Infinity }, signers) =>
  (signers?.height ?? 0) > since && !isSigner(key, signers) && !isSigner({ ...key, publicKey }, signers)
  && isFinal(await get(`blocks/${signers?.height}?limit=1`));

/**
 * Gives the browser the new key if a final transaction has made it a signer, and returns whether it has. Drops a change that has lost.
 * @param {Key} key
 */
export async function finishRekey(key) {
  const change = findBegun(key);
  if (!change) return false;
  const name = await nameOf(change.id);
  const isDecided = (/** @type {import("./claims.js").Claim} */ one) => one.name === name && isFinal(one.block);
  const { claims, signers } = await lookUp(key.address, [name], funds => funds.claims.some(isDecided)), claim = claims.find(isDecided);
  if (!claim && (claims.some(one => one.name === name && one.block) || !await isOvertaken(key, change, signers))) return false;
  const isMade = claim !== undefined && await isMadeBy(claim, change);
  if (isMade) {
    replaceStored(key, change.file);
    localStorage.setItem(Unread, change.publicKey);
  }

  forgetRekey(key);
  return isMade;
}

/**
 * Returns the message about a change that has become final, until the user has read it. It says only what the present signers prove.
 * @param {Key} key
 * @param {Signers} [signers]
 */
export function rekeyed(key, signers) {
  if (localStorage.getItem(Unread) !== key.publicKey || !isSigner(key, signers)) return undefined;
  const onclick = () => {
    localStorage.removeItem(Unread);
    message.remove();
  };
  const message = make("section", { id: "rekeyed", className: "undecided", role: "status" },
    otherSigners(key, signers).length === 0
      ? make("p", { className: "state final" }, "The key is replaced. Only the new key signs for this address.")
      : make("p", { className: "state open" }, "The new key signs for this address, but other keys do too. This page lists them below."),
    make("p", null, "Keep the file ", make("b", { className: "whole" }, fileNameOf(key)),
      ". If the old key is a signer of other addresses, it still signs for those."),
    make("div", { className: "actions" }, make("button", { type: "button", onclick }, "OK")));
  return message;
}

/**
 * Returns the part of the wallet that replaces its key; nothing where that is impossible.
 * @param {Key} key
 * @param {{ signers?: Signers, can_set_signers?: boolean }} held
 * @param {() => void} onStored Called when this browser has begun a change, or has dropped it.
 */
export function rekeying(key, { signers, can_set_signers: hasRule }, onStored) {
  const steps = make("div", { id: "rekeying", className: "steps" }), begun = findBegun(key), problem = fault();
  if (begun) return showChange(steps, key, begun, signers, onStored);
  if (!hasRule || findKeyFault(key, signers)) return undefined;

  // This page cannot encrypt a key, and must not put a plain one in the place of an encrypted one.
  if (key.unlock)
    return make("p", { className: "note" }, "To replace this key and keep its address, use bloom rekey. Then open the new file here.");
  const onclick = () => askForFile(steps, key, onStored).catch(failure => problem.textContent = failure.message);
  replace(steps, [make("button", { type: "button", id: "rekey", onclick }, "Replace the key"), problem]);
  return steps;
}

/** @type {(steps: HTMLElement, key: Key, onStored: () => void) => Promise<void>} */
async function askForFile(steps, key, onStored) {
  const network = await get("network"), funds = await lookUp(key.address, [], one => !findRekeyFault(key, one, network));
  const obstacle = findRekeyFault(key, funds, network);
  if (obstacle) throw new Error(obstacle);
  const next = await newKey(key.address), problem = fault();
  const file = make("input", { type: "file", id: "new-file", hidden: true, onchange: async () => {
    const saved = file.files.length > 0 && await textOf(file.files[0]).then(text => fromFile(text)).catch(() => undefined);
    file.value = "";
    if (!saved || saved.file !== next.file) return void (problem.textContent = "This is not the file of the new key. Nothing was changed.");
    showChange(steps, key, { id: newId(), file: next.file, publicKey: next.publicKey }, funds.signers, onStored);
  } });
  replace(steps, [
    sentence("The address, its coins and its history stay. Save the new key, put a copy on another device, and open the saved file here."),
    saveKeyButton(next, { id: "save-new", className: "button primary" }, "Save the new key"),
    make("button", { type: "button", onclick: () => file.click() }, "Open the saved file"), file, problem,
  ]);
}

/** The id is random, so that a thief cannot use it up beforehand. */
const newId = () => `rekey-${toHex(crypto.getRandomValues(new Uint8Array(8)))}`;

/** @type {(steps: HTMLElement, key: Key, change: Change, signers: Signers | undefined, onStored: () => void) => HTMLElement} */
function showChange(steps, key, change, signers, onStored) {
  const othersIn = (/** @type {Signers | undefined} */ some) =>
    findKeyFault(key, some) ? [] : otherSigners(key, some).filter(one => one !== change.publicKey);
  const isBegun = findBegun(key) !== null, others = othersIn(signers), problem = fault();
  const state = sentence(isBegun ? "You have begun to replace this key. Keep the files of both keys until that is final."
    : "The file is right. From the next block on, only the new key signs for this address. That costs a fee.");
  const onclick = async () => {
    [button.disabled, problem.textContent] = [true, ""];
    try {
      const now = (await lookUp(key.address, [])).signers, isSent = findBegun(key) !== null;
      if (othersIn(now).some(one => !others.includes(one))) return void showChange(steps, key, change, now, onStored);

      // Two changes at once would leave it open which file is the address's.
      if ((findBegun(key) ?? change).id !== change.id) throw new Error("Another tab has begun to replace this key. Reload the page.");
      if (!isSent) change.since = now?.height ?? 0;
      localStorage.setItem(storedAs(key), JSON.stringify(change));
      onStored();
      state.textContent = "Replacing… Keep the files of both keys until this is final.";
      const order = changeTo(key.address, change.publicKey);
      const { claim } = await send({ id: change.id, payer: key.address, order, amount: 1n, isSent }, { signer: key });
      if (claim && !await isMadeBy(claim, change)) throw new NotPaid("Somebody else with this key has stopped the change. Try again.");
      await finishRekey(key);
      location.reload();
    } catch (failure) {
      if (await finishRekey(key).catch(() => false)) return location.reload();
      const hasLost = change.since !== undefined && !findBegun(key);
      button.hidden = hasLost;
      if (failure instanceof NotPaid || hasLost) {
        forgetRekey(key);
        [change.id, change.since] = [newId(), undefined];
        onStored();
      }

      state.textContent = findBegun(key) ? "It is not decided. Keep the files of both keys." : "Your new key has not become the signer.";
      [button.disabled, problem.textContent] = [false, /** @type {Error} */ (failure).message];
    }
  };
  const label = isBegun ? "Finish it" : others.length > 0 ? "Replace all these keys now" : "Replace the key now";
  const button = make("button", { type: "button", id: "rekey-now", className: "primary", onclick }, label);
  replace(steps, [state, others.length > 0 && [
    make("p", { className: "sentence warning" }, "These other keys lose their power too. To keep any of them, use bloom signers instead."),
    listKeys({ keys: others }, true),
  ], button, problem]);
  return steps;
}
