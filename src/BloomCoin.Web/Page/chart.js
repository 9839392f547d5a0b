// Draws the coherence of up to two minutes, and the times of new blocks if they are far enough apart. The node samples the coherence only
// while a page is open, so the axis begins with the first sample.
import { Surface } from "./surface.js";

const Span = 120_000, ShortestSpan = 5_000, Gap = 3_000, Left = 34, Bottom = 18, Top = 6;

export class Chart {
  #samples = [];   // with the time in milliseconds, the coherence, and the height of the block that was being mined
  #surface;
  #critical;

  constructor(canvas) {
    this.#surface = new Surface(canvas, () => this.#draw());
  }

  get hasSamples() {
    return this.#samples.some(sample => sample.r !== undefined);
  }

  // Whether new blocks have lines. With a block in less than two seconds they would hide the curve.
  get hasBlockLines() {
    const first = this.#samples[0], last = this.#samples.at(-1);
    return !first || last.height - first.height <= Math.max(ShortestSpan, last.at - first.at) / 2000;
  }

  // Replaces the samples from before a request of GET /api/v1/coherence by those of its answer that have no gap after them.
  start(critical, samples, askedAt) {
    this.#critical = critical;
    const first = samples.findLastIndex((sample, i) => i === 0 || 1000 * (samples[i - 1].age - sample.age) > Gap);
    const past = samples.slice(first).map(sample => ({ at: Date.now() - 1000 * sample.age, r: sample.coherence, height: sample.height }));
    this.#samples = [...past, ...this.#samples.filter(sample => sample.at >= Math.max(askedAt, past.at(-1)?.at ?? 0))];
    this.#draw();
  }

  add(r, height) {
    this.#samples.push({ at: Date.now(), r, height });
    while (this.#samples[0].at < Date.now() - Span) this.#samples.shift();
    this.#draw();
  }

  #draw() {
    const { context, width, height, colours } = this.#surface ?? {};
    if (!context) return;
    const now = this.#samples.at(-1)?.at ?? Date.now();
    const span = Math.max(ShortestSpan, now - (this.#samples[0]?.at ?? now));
    const x = at => width - (now - at) / span * (width - Left), y = r => Top + (1 - r) * (height - Bottom - Top);
    context.clearRect(0, 0, width, height);
    context.font = "11px system-ui, sans-serif";
    context.lineWidth = 1;
    for (const r of [0, 0.25, 0.5, 0.75, 1]) {
      context.strokeStyle = colours.line;
      this.#line([[Left, y(r)], [width, y(r)]]);
      context.fillStyle = colours.faint;
      context.fillText(r.toFixed(2), 2, y(r) + 4);
    }

    context.fillText(`${Math.round(span / 1000)} s ago`, Left, height - 4);
    context.fillText("now", width - context.measureText("now").width, height - 4);
    context.strokeStyle = colours.block;
    if (this.hasBlockLines) this.#samples.forEach((sample, i) => {
      if (i > 0 && sample.height > this.#samples[i - 1].height) this.#line([[x(sample.at), y(1)], [x(sample.at), y(0)]]);
    });
    context.lineWidth = 2;
    context.strokeStyle = colours.point;
    for (const part of this.#parts()) this.#line(part.map(sample => [x(sample.at), y(sample.r)]));
    if (this.#critical === undefined) return;
    context.lineWidth = 1.5;
    context.setLineDash([6, 5]);
    context.strokeStyle = colours.bloom;
    this.#line([[Left, y(this.#critical)], [width, y(this.#critical)]]);
    context.setLineDash([]);
  }

  // Returns the samples in parts, without the gaps where values are missing.
  #parts() {
    const parts = [];
    let last = -Infinity;
    for (const sample of this.#samples) {
      if (sample.r === undefined) continue;
      if (sample.at - last > Gap) parts.push([]);
      parts.at(-1).push(sample);
      last = sample.at;
    }

    return parts;
  }

  #line(points) {
    if (points.length < 2) return;
    const { context } = this.#surface;
    context.beginPath();
    points.forEach((point, i) => i ? context.lineTo(...point) : context.moveTo(...point));
    context.stroke();
  }
}
