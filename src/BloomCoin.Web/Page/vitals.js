// The figures by which an operator sees trouble coming: the time until final, each sealer's part in it, and the database's growth.
import { element, make, replace, text } from "./dom.js";
import { rates } from "./flow.js";
import { StillList } from "./stillList.js";
import { ago, blockLink, delayText, duration, percent, sealerLink } from "./values.js";

/**
 * Durations are in seconds, sizes in bytes, and the growth in bytes a day. What the node does not know is missing.
 * @typedef {{ key: string, height?: number, time?: string, delay?: number, missed?: number }} Sealer
 * @typedef {{ until_final?: number, sealers: Sealer[], size?: number, free?: number, growth?: number }} Vitals
 */

const Unknown = "–", SecondsPerDay = 86_400;

/** A disk stands out if it is full within so many days. Beyond the horizon, a forecast means nothing. */
const WarningDays = 7, HorizonDays = 3650;

/** A sealer stands out if it misses more than this share of the blocks. */
const ManyMissed = 0.5;

const list = new StillList(/** @type {Element} */ (element("sealers")), rowOf, () => rates.blocks > 1);

/** @param {Vitals} vitals */
export function showVitals(vitals) {
  text("until-final", delayText(vitals.until_final));
  showStore(vitals);
  if (vitals.sealers.length === 0) return;   // also while the chain does not answer, when the last rows stay
  /** @type {HTMLElement} */ (element("voters")).hidden = false;
  list.offer(vitals.sealers);
}

/** @param {Vitals} vitals */
function showStore({ size, free, growth }) {
  const days = free !== undefined && growth && growth > 0 ? Math.max(0, free) / growth : Infinity;
  text("store", size === undefined ? Unknown : sizeText(size));
  replace(element("growth"), [
    growth !== undefined && make("span", null, growth > 0 ? `+${sizeText(growth)} a day` : "does not grow"),
    free !== undefined && make("span", { className: days < WarningDays ? "warning" : undefined },
      days < HorizonDays ? `disk full in ${duration(days * SecondsPerDay)}` : `${sizeText(Math.max(0, free))} free`),
  ]);
}

/** @param {Sealer} sealer */
function rowOf({ key, height, time, delay, missed }) {
  return make("tr", null,
    make("th", { scope: "row" }, sealerLink(key)),
    make("td", null, height === undefined ? "none lately" : [blockLink(height), make("span", null, " · ", ago(time))]),
    make("td", null, delayText(delay)),
    make("td", { className: missed && missed > ManyMissed ? "warning" : undefined }, missed === undefined ? Unknown : percent(missed)));
}

/** @param {number} bytes */
function sizeText(bytes) {
  const units = ["B", "kB", "MB", "GB", "TB"], rounded = Number(bytes.toPrecision(3));
  const step = Math.min(units.length - 1, Math.floor(Math.log10(Math.max(1, rounded)) / 3));
  return `${rounded / 1000 ** step} ${units[step]}`;
}
