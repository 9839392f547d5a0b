// Refuses an address without its check letters, where a person names who is to be paid (spec/payments 1).
import { format } from "./addressText.js";
import { make } from "./dom.js";
import { counted, short } from "./values.js";

/**
 * Returns whether a text has an address with its check letters. The page decides that itself, because an older node does not say it.
 * @param {string} text An address, a link or a table, as it was typed.
 * @param {string} address In lower case, as the node has read it from the text.
 */
export const hasLetters = (text, address) => text.replace(/\p{Cf}/gu, "").includes(format(address));

/**
 * Returns the refusal. It never has the checked form, which the person would copy with the mistake in it.
 * @param {string[]} addresses In lower case.
 */
export const refuseUnchecked = ([first, ...more]) => `The address ${short(first)} lacks its check letters, so a typing mistake would go `
  + `unnoticed. ${more.length > 0 ? `The same holds for ${counted(more.length, "other row")}. ` : ""}Get the address from its owner again.`;

/**
 * Returns the tick box that admits addresses in one case, and its label.
 * @param {string} id
 */
export function uncheckedBox(id) {
  const box = /** @type {HTMLInputElement} */ (make("input", { id, type: "checkbox" }));
  return { box, label: make("label", { className: "tick" }, box, "A program has written this, and nobody has typed it") };
}

/**
 * Returns a form with the refusal of an address in a URL.
 * @param {string} address
 * @param {() => unknown} admit Called when the person has ticked the box.
 */
export function askUnchecked(address, admit) {
  const { box, label } = uncheckedBox("unchecked"), button = make("button", { id: "admit", disabled: true }, "Continue");
  box.onchange = () => button.disabled = !box.checked;
  const onsubmit = (/** @type {Event} */ event) => {
    event.preventDefault();
    admit();
  };
  return make("form", { onsubmit }, make("p", { className: "sentence" }, refuseUnchecked([address])), label, button);
}
