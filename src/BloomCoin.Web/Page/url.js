// Reads the page's URL as the node's router does. All other URLs are relative to the base, because a proxy may serve the node below a path.

/** The name of the module that shows the page. The router has chosen it, whatever the spelling of the path. */
export const { page } = document.documentElement.dataset;

/** The genesis hash of the network whose node has delivered the page. The page takes no answer from any other. */
export const { genesis } = document.documentElement.dataset;

// A bookmark may have the token in its URL. The browser remembers it; but fetch refuses such URLs, and links and codes must not show it.
const url = Object.assign(new URL(document.URL), { username: "", password: "" });

// The node cannot see that a proxy has taken /bloom for /bloom/, or has merged slashes.
url.pathname = `${url.pathname}${page === "home" ? "/" : ""}`.replace(/\/+/g, "/");
const base = /** @type {HTMLBaseElement} */ (document.querySelector("base"));

/** The URL of the node, with a slash at its end. */
export const root = new URL(base.getAttribute("href") ?? "", url).href;

base.href = root;
if (url.pathname !== location.pathname) document.querySelector(".brand img")?.setAttribute("src", "icon.svg");

/** Returns the last segment of the path, escaped so that it stays one segment in a path of the API. */
export function lastSegment() {
  const segment = url.pathname.split("/").findLast(Boolean) ?? "";
  try {
    const text = decodeURIComponent(segment);
    return /^\d{1,3}(,\d{3})+$/.test(text) ? text.replaceAll(",", "") : encodeURIComponent(text);   // the pages write heights so
  } catch {
    return encodeURIComponent(segment);   // the router also takes a wrong escape literally
  }
}

/**
 * Returns a parameter of the query, whatever the case of its name; null if there is none.
 * @param {string} name In lower case.
 */
export function parameter(name) {
  const values = new Set([...url.searchParams].filter(([key]) => key.toLowerCase() === name).map(([, value]) => value));
  if (values.size > 1) throw new Error(`The URL of this page has more than one value for "${name}".`);
  return [...values].at(0) ?? null;
}
