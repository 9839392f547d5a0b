// Draws curves between boxes that lie side by side, or one above the other. The style sheet lets dots run along them.

/** @typedef {{ from?: Element, to?: Element, kind: string }} Wire A wire that lacks an end is left out. */

export class Wires {
  #image;

  /** @type {Wire[]} */
  #wires = [];

  /** @param {Element} image An empty SVG image that lies behind the boxes. */
  constructor(image) {
    this.#image = image;
    new ResizeObserver(() => this.show(this.#wires)).observe(image);
  }

  /**
   * Changes the paths that are there, so that their dots run on without a jump.
   * @param {Wire[]} wires
   */
  show(wires) {
    this.#wires = wires;
    const curves = wires.flatMap(({ from, to, kind }) => from && to && from !== to ? [{ kind, curve: this.#curve(from, to) }] : []);
    while (this.#image.children.length > curves.length) this.#image.lastElementChild?.remove();
    curves.forEach(({ kind, curve }, index) => {
      const path = this.#image.children[index] ?? this.#image.appendChild(document.createElementNS("http://www.w3.org/2000/svg", "path"));
      path.setAttribute("class", kind);
      path.setAttribute("d", curve);
    });
  }

  /**
   * @param {Element} from
   * @param {Element} to
   */
  #curve(from, to) {
    const { x, y } = this.#image.getBoundingClientRect(), one = from.getBoundingClientRect(), other = to.getBoundingClientRect();
    if (getComputedStyle(this.#image).getPropertyValue("--flow").trim() === "across") {
      const [x1, y1, x2, y2] = [one.right - x, one.top + one.height / 2 - y, other.left - x, other.top + other.height / 2 - y];
      return `M${x1} ${y1} C${(x1 + x2) / 2} ${y1} ${(x1 + x2) / 2} ${y2} ${x2} ${y2}`;
    }

    const [x1, y1, x2, y2] = [one.left + one.width / 2 - x, one.bottom - y, other.left + other.width / 2 - x, other.top - y];
    return `M${x1} ${y1} C${x1} ${(y1 + y2) / 2} ${x2} ${(y1 + y2) / 2} ${x2} ${y2}`;
  }
}
