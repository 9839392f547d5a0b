// Shows what belongs to the URL. Every URL is an ordinary page: links, the back button and reload need no code.
import { element, make, replace } from "./dom.js";
import { connect } from "./live.js";

const pages = {
  "": () => import("./home.js"),
  block: () => import("./block.js"),
  tx: () => import("./transaction.js"),
  address: () => import("./address.js"),
  wallet: () => import("./wallet.js"),
  search: () => import("./search.js"),
};

const [name, id] = location.pathname.slice(new URL(document.baseURI).pathname.length).split("/");
const { show } = await pages[name]();
element(name ? "page" : "home").hidden = false;
const showing = show(decodeURIComponent(id ?? ""));
connect();
try {
  await showing;
} catch (failure) {
  document.title = "Not found · BloomCoin";
  replace(element("page"), [make("section", { className: "failure" },
    make("h1", null, failure.status === 404 ? "Not found" : "This cannot be shown"),
    make("p", null, failure.message),
    make("p", { className: "note" }, "Search by the height of a block, or by the 64 digits of a block hash, a transaction or an address."))]);
}
