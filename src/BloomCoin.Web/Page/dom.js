// Builds and changes elements. Data is inserted as text, never as HTML.
export const element = id => document.getElementById(id);

// Creates an element. Names that are no properties become attributes; undefined values and empty children are left out.
export function make(name, properties, ...children) {
  const node = document.createElement(name);
  for (const [key, value] of Object.entries(properties ?? {})) {
    if (value === undefined) continue;
    if (key in node) node[key] = value;
    else node.setAttribute(key, value);
  }

  replace(node, children);
  return node;
}

const present = children => children.flat().filter(child => child !== undefined && child !== null && child !== false);

export function replace(parent, children) {
  parent.replaceChildren(...present(children));
}

// Like replace, but changes the nodes that are there, so that a click, the focus and a selection survive. It copies no event handlers.
export function patch(parent, children) {
  const wanted = present(children).map(child => child instanceof Node ? child : new Text(child)), shown = [...parent.childNodes];
  for (const node of shown.slice(wanted.length)) node.remove();
  for (const [i, next] of wanted.entries()) {
    const node = shown[i];
    if (!node) parent.append(next);
    else if (node.nodeName !== next.nodeName) node.replaceWith(next);
    else if (node instanceof Element) patchElement(node, next);
    else if (node.data !== next.data) node.data = next.data;
  }
}

function patchElement(node, next) {
  for (const name of node.getAttributeNames()) if (!next.hasAttribute(name)) node.removeAttribute(name);
  for (const { name, value } of next.attributes) {
    if (name === "style") node.style.cssText = value;   // the content security policy refuses it as an attribute
    else if (node.getAttribute(name) !== value) node.setAttribute(name, value);
  }

  patch(node, [...next.childNodes]);
}

// Returns the URL of this page with another part after #. Unlike location.href it keeps a token, without which history refuses it.
export const urlWith = fragment => Object.assign(new URL(document.URL), { hash: fragment }).href;

export function text(id, words) {
  const node = element(id);
  if (node.textContent !== words) node.textContent = words;
}
