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

export function replace(parent, children) {
  parent.replaceChildren(...children.flat().filter(child => child !== undefined && child !== null && child !== false));
}

// Returns the URL of this page with another part after #. Unlike location.href it keeps a token, without which history refuses it.
export const urlWith = fragment => Object.assign(new URL(document.URL), { hash: fragment }).href;

export function text(id, words) {
  const node = element(id);
  if (node.textContent !== words) node.textContent = words;
}
