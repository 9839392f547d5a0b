// /wallet: makes a key, shows what it owns, pays, and asks for payments. The key stays in the browser; the node gets only signed payments.
import { holdingsOf } from "./address.js";
import { get } from "./api.js";
import { element, make, replace } from "./dom.js";
import { title } from "./facts.js";
import { forget, fromFile, isEncrypted, load, newKey, obstacle, save, textOf } from "./keys.js";
import { passwordInput, paying } from "./paying.js";
import { receiving } from "./receiving.js";

export async function show() {
  const reason = await obstacle(), key = reason ? undefined : await load();
  if (reason) return replace(element("page"), [title("Wallet"), make("section", null, make("p", null, reason))]);
  return key ? showKey(key) : showStart();
}

function showStart() {
  const fault = make("p", { className: "fault", role: "alert" }), password = passwordInput("password");
  let text;
  const open = async () => {
    try {
      keep(await fromFile(text, password.value));
    } catch (failure) {
      fault.textContent = failure.message;
    }
  };
  const locked = make("form", { hidden: true, onsubmit: event => {
    event.preventDefault();
    return open();
  } }, make("label", null, "Password of the key", password), make("button", { className: "primary" }, "Open"));
  const file = make("input", { type: "file", id: "file", hidden: true, onchange: async () => {
    text = await textOf(file.files[0]);
    fault.textContent = "";
    locked.hidden = !isEncrypted(text);
    if (locked.hidden) return open();
    password.focus();
  } });
  replace(element("page"), [title("Wallet"), make("section", null,
    make("p", null, "To receive and to pay, you need a key. Its public half is your address; its private half signs your payments."),
    make("ul", { className: "plain" }, [
      "The key stays in this browser. The node never sees it.",
      "Whoever can use this browser can spend your coins.",
      "If you clear the browser's data, the key and its coins are lost, unless you have saved the key as a file.",
    ].map(line => make("li", null, line))),
    make("div", { className: "actions" },
      make("button", { type: "button", id: "make", className: "primary", onclick: async () => keep(await newKey()) }, "Make a key"),
      make("button", { type: "button", onclick: () => file.click() }, "Open a key file"), file),
    locked, fault)]);
}

function keep(key) {
  save(key);
  location.reload();
}

async function showKey(key) {
  const [{ name }, [balance, history]] = await Promise.all([get("network"), holdingsOf(key.address, true)]);
  replace(element("page"), [title("Wallet"),
    make("div", { className: "columns" }, make("div", { className: "stack" }, balance, receiving(key.address, name === "devnet")), paying(key)),
    history, keeping(key)]);
}

function keeping(key) {
  const file = URL.createObjectURL(new Blob([key.file], { type: "text/plain" }));
  return make("section", null, make("h2", null, "Your key"),
    make("p", { className: "note" }, `The key is stored in this browser only, ${key.unlock ? "encrypted with your password" : "and is not encrypted"}. Save it as a file, so that you do not lose it; the command bloom can use the file too.`),
    make("div", { className: "actions" },
      make("a", { className: "button", id: "save", href: file, download: `bloom-${key.address.slice(0, 8)}.key` }, "Save the key as a file"),
      make("button", { type: "button", id: "remove", className: "danger", onclick: () => {
        if (!confirm("Remove the key from this browser? Without a saved file, its coins are lost.")) return;
        forget();
        location.reload();
      } }, "Remove from this browser")));
}
