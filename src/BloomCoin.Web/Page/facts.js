// Parts that several pages use: a title, a list of facts, and the state of a pending payment.
import { make } from "./dom.js";

export function title(words, ...more) {
  document.title = `${words} · BloomCoin`;
  return make("div", { className: "title" }, make("h1", null, words), ...more);
}

// Creates a list from rows of a name, a value and, where the name does not say it all, one sentence. Rows without a value are left out.
export const facts = rows => make("dl", { className: "facts" }, rows.filter(([, value]) => value !== undefined).map(([name, value, meaning]) =>
  make("div", null, make("dt", null, name), make("dd", null, value, meaning && make("span", { className: "note" }, meaning)))));

// Says that a payment waits for a block. A contested one can still be lost: another transaction spends the same coins.
export const pendingBadge = contested => make("span", { className: "badge pending" }, contested ? "contested" : "pending");

// A bar that is filled to a part from 0 to 1.
export function bar(part) {
  const filled = make("i");
  filled.style.width = `${100 * part}%`;
  return make("span", { className: "share" }, filled);
}

// The head of a table.
export const columns = names => make("thead", null, make("tr", null, names.map(name => make("th", { scope: "col" }, name))));
