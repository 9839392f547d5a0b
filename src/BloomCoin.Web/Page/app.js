// Shows what belongs to the URL. Every URL is an ordinary page: links, the back button and reload need no code.
import { element, make, replace, text } from "./dom.js";
import { connect } from "./live.js";
import { network } from "./values.js";
import { watchHealth } from "./verdict.js";

const pages = {
  "": () => import("./home.js"),
  block: () => import("./block.js"),
  tx: () => import("./transaction.js"),
  address: () => import("./address.js"),
  wallet: () => import("./wallet.js"),
  till: () => import("./till.js"),
  search: () => import("./search.js"),
};

const [name, id] = location.pathname.slice(new URL(document.baseURI).pathname.length).split("/");
const isForGuests = ["wallet", "till"].includes(name);
document.body.dataset.audience = isForGuests ? "guests" : "everybody";
if (isForGuests) document.querySelector(".brand").href = "wallet";
element("attention").open = name === "";   // guests follow links to the other pages
text("network", network);
const { show } = await pages[name]();
element(name ? "page" : "home").hidden = false;
const showing = show(decodeURIComponent(id ?? ""));
if (!isForGuests && name !== "address") {   // the others follow only their address
  watchHealth();
  connect();
}
try {
  await showing;
} catch (failure) {
  document.title = "Not found · BloomCoin";
  replace(element("page"), [make("section", { className: "failure" },
    make("h1", null, failure.status === 404 ? "Not found" : "This cannot be shown"),
    make("p", null, failure.message),
    !isForGuests && make("p", { className: "note" },
      "Search by the height of a block, or by the 64 digits of a block hash, a transaction or an address."))]);
}
