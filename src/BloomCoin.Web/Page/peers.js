// /peers: the connections of all gateways. The node sorts and filters them, so the page loads only the rows that it shows.
import { get } from "./api.js";
import { element, make, patch, replace } from "./dom.js";
import { columns, title } from "./facts.js";
import { on } from "./live.js";
import { findRefusal, howToOperate, signOutButton } from "./operator.js";
import { Columns, peerLink, rowOf } from "./peerTable.js";
import { keepCurrent } from "./refresh.js";
import { StillList } from "./stillList.js";
import { parameter } from "./url.js";
import { ago, counted, number } from "./values.js";

const PageSize = 25, MaxBans = 20;

/** In milliseconds: the time between two updates, and after the last key of a search. */
const Pause = 3000, TypingPause = 250;

const Ranks = ["sealer", "trusted", "member", "outbound", "stranger"];

/** The orders in which the largest value is the interesting one. */
const LargestFirst = ["bytes", "ping", "age"];

const Filters = ["text", "gateway", "rank", "outbound"];

/** What the table shows, under the names of the API. The URL has it too, so that a link and the back button restore it. */
const query = new URLSearchParams();

const rows = make("tbody"), head = make("tr"), count = make("h2", { id: "count" }), notice = make("p", { className: "empty" });
const [previous, next] = ["Previous", "Next"].map(label => make("button", { type: "button", disabled: true }, label));
const range = make("span", { className: "note" }), bans = make("div");

/** @type {StillList<import("./peerTable.js").Connection>} */
let list;

/** The number of the newest request. The answer to an older one is dropped. */
let newest = 0;

/** Whether the reader has asked for other rows than those that are shown. */
let isChanged = true;

const skipped = () => Number(query.get("skip"));

export async function show() {
  query.set("sort", "rank");
  for (const name of [...Filters, "sort", "descending", "skip"]) if (parameter(name)) query.set(name, `${parameter(name)}`);
  const refusal = await findRefusal();
  replace(head, Columns.map(([label, order]) => make("th", { scope: "col", "data-order": order }, order === "address" && refusal
    ? label : make("button", { type: "button", onclick: () => sortBy(order) }, label))));
  previous.onclick = () => change({ skip: `${Math.max(0, skipped() - PageSize) || ""}` });
  next.onclick = () => change({ skip: `${skipped() + PageSize}` });
  replace(element("page"), [
    title("Peers", signOutButton()),
    refusal && howToOperate(refusal, "Only operators see addresses"),
    make("section", null, make("div", { className: "heading" }, count, make("span", { className: "note renewal" })), filters(!refusal),
      make("table", { className: "peers" }, make("thead", null, head), rows), notice,
      make("div", { className: "actions pager" }, previous, range, next)),
    !refusal && make("section", { id: "bans" }, make("h2", null, "Banned addresses"), bans),
  ]);
  list = new StillList(rows, rowOf, () => false);
  await keepCurrent(() => Promise.all([update(), refusal ?? updateBans()]), Pause);
  if (location.hash === "#bans") element("bans")?.scrollIntoView();
}

/** @param {boolean} hasAddresses */
function filters(hasAddresses) {
  let timer = 0;
  const oninput = () => {
    clearTimeout(timer);
    timer = setTimeout(() => change({ text: text.value.trim(), skip: "" }), TypingPause);
  };
  const text = make("input", { type: "search", name: "text", value: query.get("text") ?? "", oninput, spellcheck: false });
  const gateway = choice("gateway", query.getAll("gateway").map(name => [name, name]));
  on("cluster", (/** @type {{ silos?: import("./cluster.js").Silo[] }} */ { silos = [] }) => {
    const known = [...gateway.options].map(option => option.value);
    gateway.append(...silos.filter(silo => silo.is_gateway && !known.includes(silo.name)).map(silo => new Option(silo.name, silo.name)));
  });
  return make("div", { className: "filters" },
    make("label", null, hasAddresses ? "Address or user agent" : "User agent", text),
    make("label", null, "Gateway", gateway),
    make("label", null, "Direction", choice("outbound", [["inbound", "false"], ["outbound", "true"]])),
    make("label", null, "Rank", choice("rank", Ranks.map(rank => [rank, rank]))));
}

/**
 * @param {string} name
 * @param {string[][]} options The label and the value of each.
 * @returns {HTMLSelectElement}
 */
function choice(name, options) {
  const select = make("select", { name, onchange: () => change({ [name]: select.value, skip: "" }) },
    [["all", ""], ...options].map(([label, value]) => new Option(label, value, false, value === query.get(name))));
  return select;
}

/** @param {string} order */
function sortBy(order) {
  const isDescending = query.get("sort") === order ? query.get("descending") !== "true" : LargestFirst.includes(order);
  change({ sort: order, descending: isDescending ? "true" : "", skip: "" });
}

/** @param {Record<string, string>} values An empty value removes its parameter. */
function change(values) {
  for (const [name, value] of Object.entries(values)) {
    if (value) query.set(name, value);
    else query.delete(name);
  }

  isChanged = true;
  history.replaceState(null, "", Object.assign(new URL(document.URL), { search: `${query}` }));
  update().catch(failure => console.warn(failure));   // the next update repeats it
}

async function update() {
  const request = ++newest, { total, silent_gateways: silent, peers } = await get(`peers?${query}&limit=${PageSize}`);
  if (request !== newest) return;
  if (peers.length === 0 && skipped() > 0) return change({ skip: "" });
  if (isChanged) list.show(peers);
  else list.offer(peers);
  isChanged = false;

  const isFiltered = Filters.some(name => query.has(name));
  count.textContent = counted(total, isFiltered ? "matching connection" : "connection");
  notice.textContent = silent > 0 ? `The peers of ${counted(silent, "gateway")} are missing, because no answer came.`
    : total > 0 ? "" : isFiltered ? "No connection matches." : "No other node is connected.";
  range.textContent = `${number(skipped() + 1)} to ${number(skipped() + peers.length)}`;
  [previous.disabled, next.disabled] = [skipped() === 0, skipped() + peers.length >= total];
  range.parentElement.hidden = previous.disabled && next.disabled;
  const direction = query.get("descending") === "true" ? "descending" : "ascending";
  for (const cell of head.children) cell.ariaSort = cell.dataset.order === query.get("sort") ? direction : null;
}

async function updateBans() {
  /** @type {import("./peerTable.js").Ban[]} */
  const all = (await get(`bans?limit=${MaxBans + 1}`)).bans;
  patch(bans, all.length === 0 ? [make("p", { className: "empty" }, "No address is banned.")] : [
    make("table", null, columns(["address", "since", "until", "reason"]),
      make("tbody", null, all.slice(0, MaxBans).map(ban => make("tr", null,
        make("th", { scope: "row" }, peerLink(ban.address)), make("td", null, ago(ban.since)),
        make("td", { className: "whole" }, ban.until.replace("T", " ").replace("Z", " UTC")),
        make("td", { className: "whole" }, make("bdi", null, ban.reason)))))),
    all.length > MaxBans && make("p", { className: "empty" }, `These ${MaxBans} end first. Search for any other address.`),
  ]);
}
