// A list, newest items first. The newest ones may change at any time; older pages are loaded by scrolling or with the button below the list.
import { get } from "./api.js";

const textOf = item => JSON.stringify(item, (_, value) => typeof value === "bigint" ? String(value) : value);

export class List {
  #body;
  #button;
  #items;   // the property with the items of a page
  #key;     // the property that identifies an item
  #make;    // creates the element of an item
  #shown = new Map();   // the elements by key, with the JSON that they show
  #next;
  #isLoading = false;
  #observer = new IntersectionObserver(entries => { if (entries.at(-1).isIntersecting) this.#load(); }, { rootMargin: "300px" });

  constructor(body, button, items, key, make) {
    [this.#body, this.#button, this.#items, this.#key, this.#make] = [body, button, items, key, make];
    button.onclick = () => this.#load();
  }

  // Shows the first page. Later calls change only what is different, so that nothing moves under the pointer and older pages remain.
  update(page) {
    const newest = page[this.#items], last = newest.findLastIndex(item => this.#shown.has(item[this.#key]));
    if (last < 0) {   // the first call, or more new items than fit on a page
      this.#shown.clear();
      this.#body.replaceChildren();
      this.#append(page);
      return;
    }

    let below = this.#shown.get(newest[last][this.#key]).node.nextSibling;
    const keys = new Set(newest.map(item => item[this.#key]));
    for (const [key, { node }] of this.#shown) {
      const isAbove = below === null || node.compareDocumentPosition(below) & Node.DOCUMENT_POSITION_FOLLOWING;
      if (!isAbove || keys.has(key)) continue;
      node.remove();
      this.#shown.delete(key);
    }

    for (const item of newest.slice(0, last + 1).toReversed()) {
      const before = this.#shown.get(item[this.#key]), json = textOf(item);
      const node = before?.json === json ? before.node : this.#create(item, json);
      if (!before) node.classList.add("fresh");
      else if (before.node !== node) before.node.replaceWith(node);
      if (node.parentNode !== this.#body || node.nextSibling !== below) this.#body.insertBefore(node, below);
      below = node;
    }
  }

  #create(item, json) {
    const node = this.#make(item);
    this.#shown.set(item[this.#key], { node, json });
    return node;
  }

  #append(page) {
    for (const item of page[this.#items]) {
      if (!this.#shown.has(item[this.#key])) this.#body.append(this.#create(item, textOf(item)));
    }

    this.#next = page.next;
    this.#button.hidden = !page.next;
    this.#observer.disconnect();
    if (page.next) this.#observer.observe(this.#button);   // loads the next page at once if the end is still in view
  }

  async #load() {
    if (this.#isLoading) return;
    this.#isLoading = true;
    const next = this.#next;
    try {
      const page = await get(next);
      if (next === this.#next) this.#append(page);
    } catch (failure) {
      console.warn(failure);   // the button remains, for another attempt
    } finally {
      this.#isLoading = false;
    }
  }
}
