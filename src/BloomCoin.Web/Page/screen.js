// The parts of the checkout and the till, which show one thing at a time, as a card terminal does.
import { format } from "./addressText.js";
import { get, getFile, LongestSilence, showTrouble } from "./api.js";
import { make, replace } from "./dom.js";
import { CountedDigits } from "./standing.js";
import { number, priceDigits, short, symbol } from "./values.js";

/** @typedef {Node | string | false | undefined} Child */

/** The path of each result's sign. Results differ in sign, colour and words, so that colour is never the only difference. */
const Signs = {
  paid: "M14 25l7 7 13-15",
  sent: "M17 31l14-14M20 17h11v11",
  pending: "M24 14v11l7 4",
  short: "M15 24h18",
  over: "M15 24h18M24 15v18",
  twice: "M13 20a4.5 4.5 0 1 1 8 3l-8 8h10M29 23l7 8M36 23l-7 8",
  undone: "M17 17l14 14M31 17L17 31",
  refunded: "M20 15l-6 6 6 6M14 21h14a6 6 0 0 1 0 12h-6",
  unsure: "M19 19a5 5 0 1 1 7 5q-2 1-2 3M24 33v.1",
};

/** @typedef {keyof typeof Signs} Tone */

/** In milliseconds: the longest pause before a code is requested again, and how long a browser may take to begin saving a file. */
const LongestPause = 10_000, SavingTime = 60_000;

/**
 * @param {string} name
 * @param {Record<string, string | number>} attributes
 * @param {SVGElement[]} children
 */
function draw(name, attributes, ...children) {
  const shape = document.createElementNS("http://www.w3.org/2000/svg", name);
  for (const [key, value] of Object.entries(attributes)) shape.setAttribute(key, String(value));
  shape.append(...children);
  return shape;
}

/**
 * Draws a flower whose colours and petals follow from an address. A guest sees the same one on the till and on the phone.
 * @param {string} address
 */
function flower(address) {
  const [hue, shift, shape] = [0, 2, 4].map(at => parseInt(address.slice(at, at + 2), 16));
  const [petals, colour] = [4 + shape % 4, hue * 1.41];
  return draw("svg", { viewBox: "-16 -16 32 32", class: "flower", "aria-hidden": "true" },
    draw("circle", { r: 16, fill: `oklch(.93 .05 ${colour})` }),
    ...Array.from({ length: petals }, (_, i) => draw("ellipse", {
      cy: -7, rx: 20 / (petals + 1), ry: 5.5, fill: `oklch(.6 .18 ${colour})`, transform: `rotate(${i * 360 / petals})`,
    })),
    draw("circle", { r: 3.5, fill: `oklch(.82 .17 ${colour + 60 + shift})` }));
}

/**
 * Names an address by its flower and its first and last digits. A tap shows all of them.
 * @param {string} address
 * @param {boolean} [isUnchecked] Check letters would make a mistyped address look right.
 */
export function party(address, isUnchecked) {
  const whole = isUnchecked ? address : format(address), digits = make("span", { className: "hash" }, short(whole));
  const toggle = () => digits.textContent = digits.textContent === whole ? short(whole) : whole;
  return make("button", { type: "button", className: "party", title: whole, onclick: toggle }, flower(address), digits);
}

/** @param {number | bigint} units */
export function largeAmount(units) {
  const digits = priceDigits(units);
  return make("p", { className: digits.length > 9 ? "sum long" : "sum" }, digits, " ", make("span", null, symbol));
}

/**
 * Lists names and values. Rows without a value are left out.
 * @param {[string, Child][]} rows
 */
export const ticket = rows => make("dl", { className: "ticket" },
  rows.filter(([, value]) => value).map(([name, value]) => make("div", null, make("dt", null, name), make("dd", null, value))));

/**
 * Shows a text of a stranger, whose letters must not reorder what is around them.
 * @param {string | undefined} text
 */
export const quoted = text => text && make("bdi", null, text);

/**
 * The result at the top of a screen.
 * @param {Tone} tone
 * @param {string} headline
 * @param {Child[]} children
 */
export const verdict = (tone, headline, ...children) => make("div", { className: "verdict", "data-tone": tone, role: "status" },
  draw("svg", { viewBox: "0 0 48 48", class: "sign", "aria-hidden": "true" },
    draw("circle", { cx: 24, cy: 24, r: 22 }), draw("path", { d: Signs[tone] })),
  make("h1", null, headline), ...children);

/** @param {Child[]} children */
export const sentence = (...children) => make("p", { className: "sentence" }, ...children);

/** @param {string} [message] */
export const fault = message => make("p", { className: "fault", role: "alert" }, message);

/**
 * A button that copies a text. Browsers allow that only on secure pages.
 * @param {string} label
 * @param {string} text
 */
export function copyButton(label, text) {
  const copy = async () => {
    await navigator.clipboard.writeText(text);
    button.textContent = "Copied";
  };
  const button = make("button", { type: "button", onclick: copy, hidden: !navigator.clipboard }, label);
  return button;
}

/**
 * Returns the address of the page that pays a link.
 * @param {string} link
 * @param {string[]} counted The txids of the payments that have arrived. The checkout does not take one of them for the rest.
 */
export function checkoutUrl(link, counted = []) {
  const query = counted.length > 0 ? `?counted=${counted.map(txid => txid.slice(0, CountedDigits))}` : "";
  return new URL(`wallet${query}#${link}`, document.baseURI).href;
}

/**
 * Returns the QR code of a link, which opens the checkout. Phones keep no keys for pages over HTTP, so a code would lead them nowhere.
 * @param {string} link
 * @param {string[]} [counted] As for checkoutUrl.
 */
export function paymentCode(link, counted) {
  if (!isSecureContext) {
    return [
      sentence("There is no code, because phones can pay only on pages with HTTPS. The command bloom pay takes this link:"),
      make("p", { className: "hash whole" }, link),
    ];
  }

  const frame = make("a", { id: "link", href: checkoutUrl(link, counted) });
  loadCode(frame);
  return [
    frame,
    location.protocol === "http:" && make("p", { className: "note" }, "Phones can use this code only with HTTPS."),
  ];
}

/**
 * Puts the QR code of a link into it, and keeps trying while the link is on the screen. The browser checks that it is a whole image.
 * @param {HTMLAnchorElement} frame
 */
function loadCode(frame, attempt = 1) {
  // With a URL of its own, an attempt does not wait for an earlier one that is silent.
  const src = `api/v1/payment-request/qr?${attempt > 1 ? `attempt=${attempt}&` : ""}link=${encodeURIComponent(frame.href)}`;
  const onload = () => {
    clearTimeout(silence);
    if (attempt > 1) replace(frame, [code]);
  };
  const onerror = () => {
    clearTimeout(silence);
    code.onload = code.onerror = null;
    code.removeAttribute("src");
    replace(frame, [fault("The code has not arrived. Trying again…")]);
    setTimeout(() => frame.isConnected && loadCode(frame, attempt + 1), Math.min(2000 * attempt, LongestPause));
  };
  const code = make("img", { className: "code", alt: "QR code of the payment link", src, onload, onerror });
  const silence = setTimeout(onerror, LongestSilence);
  if (attempt === 1) replace(frame, [code]);
}

/**
 * Returns a link that saves a file of the API once all of it has arrived. The browser alone would also save a proxy's sign-in page.
 * @param {string} label
 * @param {string} path
 * @param {Parameters<typeof getFile>[1]} type
 * @param {string} download The name of the file.
 */
export function fileLink(label, path, type, download) {
  const onclick = async (/** @type {Event} */ event) => {
    event.preventDefault();
    if (link.ariaBusy) return;
    [link.textContent, link.ariaBusy] = ["Saving…", "true"];
    try {
      const href = URL.createObjectURL(await getFile(path, type));
      make("a", { href, download }).click();
      setTimeout(() => URL.revokeObjectURL(href), SavingTime);
      link.textContent = label;
    } catch (failure) {
      showTrouble(/** @type {Error} */ (failure).message);
      link.textContent = "Not saved. Try again";
    }

    link.ariaBusy = null;
  };
  const link = make("a", { href: `api/v1/${path}`, download, onclick }, label);
  return link;
}

/**
 * Returns a button that saves the receipt of a final transaction. It appears unless the node says that it has none.
 * @param {string} txid
 * @param {number} payees How many the transaction has. Whoever gets the receipt reads them all.
 */
export function receiptButton(txid, payees) {
  const path = `transactions/${txid}/receipt?wait=8`;   // this node may be a moment behind the one that has called it final
  const label = `Save the receipt${payees > 1 ? `, which shows all ${number(payees)} payees` : ""}`;
  const button = fileLink(label, path, "application/json", `receipt-${txid.slice(0, 8)}.json`);
  Object.assign(button, { id: "receipt", className: "button", hidden: true });
  if (document.documentElement.dataset.votes === "true")
    get(path).then(() => button.hidden = false, failure => button.hidden = failure.status === 404);
  return button;
}
