// A list that holds still while somebody points at it or has the keyboard's focus in it, and that changes seldom if its items come fast.
import { replace } from "./dom.js";

/** How long the items stay while they come too fast to read, in milliseconds. */
const FastPause = 5000;

/** @template Item */
export class StillList {
  /**
   * The items that wait to be shown.
   * @type {Item[] | undefined}
   */
  #waiting;

  #shownAt = -Infinity;
  #isPointedAt = false;
  #body;
  #note;
  #rowOf;
  #isFast;

  /**
   * @param {Element} body The parent of the rows. The element of the class "renewal" in its section says when they change.
   * @param {(item: Item) => Element} rowOf
   * @param {() => boolean} isFast Returns whether the items come too fast to read.
   */
  constructor(body, rowOf, isFast) {
    this.#body = body;
    this.#note = /** @type {Element} */ (body.closest("section")?.querySelector(".renewal"));
    this.#rowOf = rowOf;
    this.#isFast = isFast;
    // Not :hover, which stays after a tap on a phone.
    for (const event of ["pointerenter", "pointerleave"]) {
      body.addEventListener(event, () => {
        this.#isPointedAt = event === "pointerenter";
        this.#update();
      });
    }

    setInterval(() => this.#update(), 1000);
  }

  /**
   * Shows items as soon as the list may change, unless newer ones have come by then.
   * @param {Item[]} items
   */
  offer(items) {
    this.#waiting = items;
    this.#update();
  }

  /**
   * Shows items at once, because the reader has asked for them.
   * @param {Item[]} items
   */
  show(items) {
    [this.#waiting, this.#shownAt] = [undefined, Date.now()];
    replace(this.#body, items.map(this.#rowOf));
  }

  #update() {
    const isInUse = this.#isPointedAt || this.#body.querySelector(":focus-visible") !== null;
    const isHeld = isInUse && this.#body.querySelector("a") !== null, isFast = this.#isFast();
    const words = isHeld ? "paused" : isFast ? `renewed every ${FastPause / 1000} s` : "";
    if (this.#note.textContent !== words) this.#note.textContent = words;
    if (this.#waiting && !isHeld && (!isFast || Math.abs(Date.now() - this.#shownAt) >= FastPause)) this.show(this.#waiting);
  }
}
