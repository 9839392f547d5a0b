// The payments that become final in a second, and their time until final: as figures, and as bars for the last two minutes.
import { Bars } from "./bars.js";
import { element, text } from "./dom.js";
import { delayText, duration, number, secondsSince } from "./values.js";

/** @typedef {{ start: string, length: number, blocks: number, payments: number, median?: number, slowest?: number }} Period In seconds. */

const Unknown = "–";

/** In seconds: the time that the bars cover, and the shortest period of which a rate means something. */
const Span = 120, Shortest = 2;

/** The blocks and the final payments in a second, lately. They stay while the node does not know them. */
export const rates = { blocks: 0, payments: 0 };

/**
 * The periods by their start. The page keeps them, because the node forgets them when its chain moves to another silo.
 * @type {Map<string, Period>}
 */
const known = new Map();

const counts = new Bars(/** @type {HTMLCanvasElement} */ (element("rate-bars")), Span, rateText);
const delays = new Bars(/** @type {HTMLCanvasElement} */ (element("delay-bars")), Span, delayText);

/** @param {{ recent?: Period, periods?: Period[] }} vitals */
export function showFlow({ recent, periods = [] }) {
  const isMeasured = recent !== undefined && recent.length >= Shortest;
  if (isMeasured) Object.assign(rates, { blocks: recent.blocks / recent.length, payments: recent.payments / recent.length });
  text("rate", isMeasured ? rateText(rates.payments) : Unknown);

  const timed = recent?.median === undefined ? periods.findLast(period => period.median !== undefined) : recent;
  text("median", delayText(timed?.median));
  text("slowest", delayText(timed?.slowest));
  text("timed", timed && timed !== recent ? `median, ${duration(secondsSince(timed.start))} ago` : "median");

  for (const period of periods) known.set(period.start, period);
  showBars();
}

/** Places the periods by the clock, so that they also move away from "now" while the node sends none. */
export function showBars() {
  for (const start of known.keys()) if (secondsSince(start) > 2 * Span) known.delete(start);
  const all = [...known.values()], place = (/** @type {Period} */ { start, length }) => ({ age: secondsSince(start), length });
  counts.show(all.filter(one => one.length >= Shortest).map(one => ({ ...place(one), value: one.payments / one.length })));
  delays.show(all.flatMap(one => one.median === undefined ? [] : { ...place(one), value: one.median, peak: one.slowest }));
}

/** @param {number} rate */
export function rateText(rate) {
  return rate >= 10 ? number(Math.round(rate)) : String(Number(rate.toFixed(rate < 1 ? 2 : 1)));
}
