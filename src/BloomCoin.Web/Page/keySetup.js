// Makes a key, or opens a key file. A new key is used only after it was saved: browsers delete the data of a site without asking.
import { make, replace } from "./dom.js";
import { fromFile, isEncrypted, newKey, save, textOf } from "./keys.js";
import { fault, sentence } from "./screen.js";

/** @typedef {{ address: string, publicKey: string, file: string }} Key */

/** @param {string} id */
export const passwordInput = id => make("input", { type: "password", id, required: true, autocomplete: "off" });

/** @param {Key} key */
export const fileNameOf = ({ address, publicKey }) =>
  `bloom-${address.slice(0, 8)}${publicKey === address ? "" : `-${publicKey.slice(0, 8)}`}.key`;

/**
 * A link that saves a key as a file.
 * @param {Key} key
 * @param {object} [properties]
 */
export const saveKeyButton = (key, properties, label = "Save the key as a file") => make("a", {
  id: "save",
  className: "button",
  href: URL.createObjectURL(new Blob([key.file], { type: "text/plain" })),
  download: fileNameOf(key),
  ...properties,
}, label);

/**
 * Returns the steps to a key. After the last one the page loads again, at the same URL, so a payment link is not lost.
 * @param {string} purpose Why the visitor needs a key.
 */
export function keySetup(purpose) {
  const steps = make("div", { className: "steps" }), problem = fault(), password = passwordInput("password");
  let text = "";
  const use = async (/** @type {Key} */ key) => save(key) ? await reload() : replace(steps, otherKeyStep());
  const open = () => fromFile(text, password.value).then(use, failure => problem.textContent = failure.message);
  const locked = make("form", { hidden: true, onsubmit: (/** @type {Event} */ event) => {
    event.preventDefault();
    return open();
  } }, make("label", null, "Password of the key", password), make("button", { className: "primary" }, "Open"));
  const file = make("input", { type: "file", id: "file", hidden: true, onchange: async () => {
    if (file.files.length === 0) return;
    text = await textOf(file.files[0]);
    problem.textContent = "";
    locked.hidden = !isEncrypted(text);
    if (locked.hidden) await open();
    else password.focus();
  } });
  const begin = async () => replace(steps, saveStep(await newKey(), use));
  replace(steps, [
    sentence(purpose),
    make("button", { type: "button", id: "make", className: "primary", onclick: begin }, "Make a key"),
    make("button", { type: "button", onclick: () => file.click() }, "Open a key file"), file, locked, problem,
    make("p", { className: "note" }, "The key stays in this browser, and the node never sees it."),
  ]);
  return steps;
}

/**
 * @param {Key} key
 * @param {(key: Key) => void} use
 */
function saveStep(key, use) {
  const next = make("button", { type: "button", id: "saved", disabled: true, onclick: () => use(key) }, "I have saved it");
  const saving = saveKeyButton(key, { className: "button primary", onclick: () => {
    [saving.className, next.className, next.disabled] = ["button", "primary", false];
  } });
  return [
    make("h2", null, "Save your key first"),
    sentence("A browser can forget its data at any time. Then this file is the only way back to your coins."),
    sentence("The file is saved on this device, and would be lost with it. Put a copy somewhere else."),
    saving, next,
    make("p", { className: "note" }, "Whoever has the file, or can use this browser, can spend your coins."),
  ];
}

const otherKeyStep = () => [
  make("h2", null, "You have a key already"),
  sentence("Another tab has given this browser a key, which stays. To use a different one, remove it in the wallet first."),
  make("button", { type: "button", id: "continue", className: "primary", onclick: reload }, "Continue with that key"),
];

async function reload() {
  await Promise.race([navigator.storage?.persist?.(), new Promise(resume => setTimeout(resume, 500))]);   // Firefox asks its user
  location.reload();
}
