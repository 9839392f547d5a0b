// Draws a bar for each period of the last minutes, the newest at the right.
import { Surface } from "./surface.js";

/**
 * @typedef {object} Bar
 * @property {number} age The seconds from its start to the right edge.
 * @property {number} length In seconds.
 * @property {number} value
 * @property {number} [peak] A higher value, which is drawn faintly behind it.
 */

/** The margins, and the space between two bars, in pixels. */
const Left = 46, Top = 8, Bottom = 18, Space = 2;

/** Keeps a steady rate such as 20 away from a step of the scale. */
const Headroom = 1.15;

export class Bars {
  /** @type {Bar[]} */
  #bars = [];

  /** @type {any} */
  #surface;

  #span;
  #write;

  /**
   * @param {HTMLCanvasElement} canvas
   * @param {number} span The seconds that it covers.
   * @param {(value: number) => string} write Writes a value of the scale.
   */
  constructor(canvas, span, write) {
    this.#span = span;
    this.#write = write;
    this.#surface = new Surface(canvas, () => this.#draw());
  }

  /** @param {Bar[]} bars */
  show(bars) {
    this.#bars = bars.filter(bar => bar.age <= this.#span);
    this.#draw();
  }

  #draw() {
    const { context, width, height, colours } = this.#surface ?? {};
    if (!context) return;
    const top = roundUp(Headroom * Math.max(0, ...this.#bars.map(bar => bar.peak ?? bar.value)));
    const x = (/** @type {number} */ age) => width - age / this.#span * (width - Left);
    const y = (/** @type {number} */ value) => Top + (1 - value / top) * (height - Top - Bottom);
    context.clearRect(0, 0, width, height);
    context.font = "11px system-ui, sans-serif";
    context.fillStyle = colours.line;
    for (const value of [0, top / 2, top]) context.fillRect(Left, Math.round(y(value)), width - Left, 1);
    context.fillStyle = colours.faint;
    context.textAlign = "right";
    for (const value of [top / 2, top]) context.fillText(this.#write(value), Left - 6, y(value) + 4);
    context.fillText("0", Left - 6, y(0) + 4);
    context.fillText("now", width, height - 3);
    context.textAlign = "left";
    context.fillText(`${this.#span / 60} min ago`, Left, height - 3);

    context.fillStyle = colours.point;
    for (const { age, length, value, peak = 0 } of this.#bars) {
      for (const [reach, opacity] of [[peak, 0.22], [value, 0.8]]) {
        context.globalAlpha = opacity;
        context.fillRect(x(age), y(reach), Math.max(1, x(age - length) - x(age) - Space), y(0) - y(reach));
      }
    }

    context.globalAlpha = 1;
  }
}

/**
 * Returns the top of a scale. It has few steps, so that it seldom changes.
 * @param {number} value
 */
function roundUp(value) {
  if (value === 0) return 1;
  const power = 10 ** Math.floor(Math.log10(value));
  return power * ([1, 2, 3, 4, 6].find(step => step * power >= value) ?? 10);
}
