// Replaces the key of the wallet's address. The new key counts only after its saved file was read again, and the browser keeps both keys
// until the change is final.
import { toHex } from "./bytes.js";
import { lookUp } from "./claims.js";
import { make, replace } from "./dom.js";
import { isFinal } from "./final.js";
import { fromFile, newKey, replaceStored, textOf } from "./keys.js";
import { saveKeyButton } from "./keySetup.js";
import { nameOf } from "./marks.js";
import { NotPaid, send } from "./order.js";
import { readTransaction } from "./outputs.js";
import { fault, sentence } from "./screen.js";
import { findKeyFault, readRecord, writeRecord } from "./signers.js";
import { genesis } from "./url.js";

/**
 * @typedef {import("./order.js").Signer & { publicKey: string, file: string, unlock?: unknown }} Key
 * @typedef {{ id: string, file: string, publicKey: string }} Change With the new key.
 */

/** @param {Key} key */
const storedAs = key => `bloomcoin.rekey.${genesis}.${key.address}.${key.publicKey}`;

/** @type {(key: Key) => Change | null} */
const findBegun = key => JSON.parse(localStorage.getItem(storedAs(key)) ?? "null");

/** @param {Key} key */
export const forgetRekey = key => localStorage.removeItem(storedAs(key));

/**
 * Gives the browser the new key if a final transaction has made it a signer, and returns whether it has.
 * @param {Key} key
 */
export async function finishRekey(key) {
  const change = findBegun(key);
  if (!change) return false;
  const name = await nameOf(change.id);
  const isDecided = (/** @type {import("./claims.js").Claim} */ one) => one.name === name && isFinal(one.block);
  const claim = (await lookUp(key.address, [name], funds => funds.claims.some(isDecided))).claims.find(isDecided);
  if (!claim) return false;
  const transaction = await readTransaction(claim.txid);
  const isMade = readRecord(transaction.outputs)?.keys.includes(change.publicKey) === true;
  if (isMade) replaceStored(key, change.file);
  forgetRekey(key);
  return isMade;
}

/**
 * Returns the part of the wallet that replaces its key; nothing where that is impossible.
 * @param {Key} key
 * @param {{ signers?: import("./signers.js").Signers, can_set_signers?: boolean }} held
 */
export function rekeying(key, { signers, can_set_signers: hasRule }) {
  const steps = make("div", { id: "rekeying", className: "steps" }), begun = findBegun(key);
  if (begun) return showBegun(steps, key, begun, "You have begun to replace this key. Keep the files of both keys until that is final.");
  if (!hasRule || findKeyFault(key, signers)) return undefined;

  // This page cannot encrypt a key, and must not put a plain one in the place of an encrypted one.
  if (key.unlock)
    return make("p", { className: "note" }, "To replace this key and keep its address, use bloom rekey. Then open the new file here.");
  replace(steps, [make("button", { type: "button", id: "rekey", onclick: () => askForFile(steps, key) }, "Replace the key")]);
  return steps;
}

/** @type {(steps: HTMLElement, key: Key) => Promise<void>} */
async function askForFile(steps, key) {
  const next = await newKey(key.address), problem = fault();
  const file = make("input", { type: "file", id: "new-file", hidden: true, onchange: async () => {
    const saved = file.files.length > 0 && await textOf(file.files[0]).then(text => fromFile(text)).catch(() => undefined);
    file.value = "";
    if (!saved || saved.file !== next.file) return void (problem.textContent = "This is not the file of the new key. Nothing was changed.");
    const id = `rekey-${toHex(crypto.getRandomValues(new Uint8Array(8)))}`;
    const change = { id, file: next.file, publicKey: next.publicKey };
    showBegun(steps, key, change,
      "The file is right. From the next block on, only the new key signs in place of this one. That costs a fee.", true);
  } });
  replace(steps, [
    sentence("The address, its coins and its history stay. Save the new key, put a copy on another device, and open the saved file here."),
    saveKeyButton(next, { id: "save-new", className: "button primary" }, "Save the new key"),
    make("button", { type: "button", onclick: () => file.click() }, "Open the saved file"), file, problem,
  ]);
}

/** @type {(steps: HTMLElement, key: Key, change: Change, words: string, isNew?: boolean) => HTMLElement} */
function showBegun(steps, key, change, words, isNew = false) {
  const problem = fault(), state = sentence(words), payees = [{ address: key.address, amount: 1 }];
  const onclick = async () => {
    const isSent = findBegun(key) !== null;
    [button.disabled, problem.textContent] = [true, ""];
    try {
      // The address keeps the other keys that it has now.
      const { signers } = await lookUp(key.address, []), others = signers?.keys.filter(one => one !== key.publicKey) ?? [];
      const order = { payees, outputs: [...payees, ...writeRecord({ threshold: 1, keys: [...new Set([...others, change.publicKey])] })] };

      // Two changes at once would leave it open which file is the address's.
      if ((findBegun(key) ?? change).id !== change.id) throw new Error("Another tab has begun to replace this key. Reload the page.");
      localStorage.setItem(storedAs(key), JSON.stringify(change));
      state.textContent = "Replacing… Keep the files of both keys until this is final.";
      await send({ id: change.id, payer: key.address, order, amount: 1n, isSent }, { signer: key });
      await finishRekey(key);
      location.reload();
    } catch (failure) {
      if (failure instanceof NotPaid) forgetRekey(key);
      state.textContent = failure instanceof NotPaid ? "The key was not replaced." : "It is not decided. Keep the files of both keys.";
      [button.disabled, problem.textContent] = [false, /** @type {Error} */ (failure).message];
    }
  };
  const button =
    make("button", { type: "button", id: "rekey-now", className: "primary", onclick }, isNew ? "Replace the key now" : "Finish it");
  replace(steps, [state, button, problem]);
  return steps;
}
