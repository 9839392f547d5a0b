// How the pages write amounts, times, hashes, and the links to them.
import { format } from "./addressText.js";
import { make } from "./dom.js";

export const UnitsPerBloom = 1e8;

// The name of the network, and what follows amounts. The node writes them into the page.
export const { network, symbol } = document.documentElement.dataset;

const Start = 8, End = 6;   // the digits of a hash that are shown in lists

export const number = new Intl.NumberFormat("en").format;

export const counted = (count, noun) => `${number(count)} ${noun}${count === 1 ? "" : "s"}`;

export const percent = part => `${(100 * part).toFixed(0)} %`;

// Writes units, a number or a BigInt, in coins with as many decimals as needed. Computes with integers, because a quotient could lose units.
export function coins(units, write = String) {
  const all = BigInt(units), whole = BigInt(UnitsPerBloom), decimals = String(all % whole).padStart(8, "0").replace(/0+$/, "");
  return `${write(all / whole)}${decimals && `.${decimals}`}`;
}

export const bloom = units => `${coins(units, number)} ${symbol}`;

// The checkout and the till write 3.5 as prices are written: 3.50.
export const priceDigits = units => coins(units, number).replace(/\.\d$/, "$&0");

export const price = units => `${priceDigits(units)} ${symbol}`;

// Returns a typed amount as the node reads it. The keypads of many countries have only a comma; 1,500 is refused, because these pages write
// 1500 so.
export function parseAmount(typed) {
  const text = typed.trim();
  if (text === "") throw new Error("Type an amount.");
  if (/^[1-9]\d{0,2},\d{3}$/.test(text))
    throw new Error(`${text} can mean ${text.replace(",", "")} or ${text.replace(",", ".")}. Type one of these.`);
  return /^\d*[.,]\d*$/.test(text) ? text.replace(",", ".").replace(/^\./, "0.").replace(/\.$/, "") : text;
}

// Writes seconds in the largest unit: 4 s, 12 min, 3 h, 5 d, 2 y.
export function duration(seconds) {
  const steps = [[60, "s", 1], [3600, "min", 60], [86400, "h", 3600], [31557600, "d", 86400], [Infinity, "y", 31557600]];
  const [, unit, size] = steps.find(([limit]) => seconds < limit);
  return `${Math.floor(seconds / size)} ${unit}`;
}

// Writes a measured time, in seconds, as exactly as it matters: 43 ms, 1.2 s, 3 min. An unknown one is a dash.
export function delayText(seconds) {
  if (seconds === undefined) return "–";
  return seconds < 1 ? `${Math.round(1000 * seconds)} ms` : seconds < 60 ? `${Number(seconds.toFixed(1))} s` : duration(seconds);
}

export const short = hash => `${hash.slice(0, Start)}…${hash.slice(-End)}`;

export const blockLink = (height, words = number(height)) => make("a", { href: `block/${height}` }, words);

export const transactionLink = txid => make("a", { href: `tx/${txid}`, className: "hash", title: txid }, short(txid));

export const paymentLink = (txid, amount) => make("a", { href: `tx/${txid}`, className: "amount" }, bloom(amount));

export function addressLink(address) {
  const text = format(address);
  return make("a", { href: `address/${address}`, className: "hash", title: text }, short(text));
}

// A sealer in the live view has the digits by which the node names its phases, as in "sealer 1a2b3c4d".
export const sealerLink = key => make("a", { href: `address/${key}`, className: "hash", title: format(key) }, key.slice(0, Start));

// What payments are for. Strangers write these texts: <bdi> keeps letters that are written from right to left from reordering the amount beside them.
export const references = texts => texts && make("span", { className: "references" }, texts.map(text => make("bdi", null, text)));

// The node's clock minus that of the browser, in milliseconds. An age must not depend on the browser's clock.
let ahead = 0;

export function setClock(time) {
  ahead = Date.parse(time) - Date.now();
}

export const secondsSince = time => Math.max(0, (Date.now() + ahead - Date.parse(time)) / 1000);

// An element with the age of something, which is updated every second.
export function ago(time) {
  const shown = make("time", { dateTime: time, title: new Date(time).toLocaleString("en") });
  update(shown);
  return shown;
}

function update(shown) {
  shown.textContent = `${duration(secondsSince(shown.dateTime))} ago`;
}

setInterval(() => document.querySelectorAll("time").forEach(update), 1000);
