// The right to operate in a browser: whether this one has it, and how to get it.
import { get, useToken } from "./api.js";
import { make } from "./dom.js";

/** The token stays in this tab, and ends with it. Nodes behind one proxy share the storage, so the key names the node. */
const Key = `bloom-operator ${document.baseURI}`;

/** @returns {Promise<import("./api.js").Failure | undefined>} Why the node refuses this browser what is for operators, if it does. */
export async function findRefusal(token = sessionStorage.getItem(Key)) {
  useToken(token);
  try {
    await get("bans?limit=1");
    return undefined;
  } catch (failure) {
    const refusal = /** @type {import("./api.js").Failure} */ (failure);
    if (![401, 403, 404].includes(refusal.status ?? 0)) throw failure;
    useToken(null);
    sessionStorage.removeItem(Key);
    return refusal;
  }
}

/**
 * Says how to get the right, and takes a token. The port for customers has no routes for operators, so it must not ask for one.
 * @param {import("./api.js").Failure} refusal
 * @param {string} headline
 */
export function howToOperate(refusal, headline) {
  const token = make("input", { type: "password", name: "token", required: true, autocomplete: "off" });
  const fault = make("p", { className: "fault", role: "alert" });
  const onsubmit = async (/** @type {Event} */ event) => {
    event.preventDefault();
    const typed = token.value.trim();
    try {
      if (await findRefusal(typed)) throw new Error("This is not a token of this node with the right to operate.");
      sessionStorage.setItem(Key, typed);
      location.reload();
    } catch (failure) {
      fault.textContent = /** @type {Error} */ (failure).message;
    }
  };
  return make("section", { id: "operate" }, make("div", null, make("h2", null, headline),
    make("p", { className: "note" }, refusal.status === 404
      ? "This port is for customers. Operators open this page at the node's own port, which Bloom:Http:Listen names."
      : "You need the right to operate. Enter the node's Bloom:Http:Token, or another token with that right. "
        + "A node without Bloom:Http:Token gives the right to a browser of its own user on its own Linux machine.")),
    refusal.status !== 404 && make("form", { onsubmit },
      make("div", { className: "beside" }, make("label", null, "Token", token), make("button", { className: "primary" }, "Sign in")),
      fault));
}

/** Returns a button that forgets the token, if this tab has one. */
export function signOutButton() {
  const onclick = () => {
    sessionStorage.removeItem(Key);
    location.reload();
  };
  return sessionStorage.getItem(Key) !== null && make("button", { type: "button", onclick }, "Sign out");
}
