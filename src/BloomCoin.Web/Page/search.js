// /search?q=: goes to the page of what was found.
import { get } from "./api.js";
import { parameter } from "./url.js";

const pages = { block: "block", transaction: "tx", address: "address" };

export async function show() {
  const wanted = (parameter("q") ?? "").trim();
  document.querySelector("header input").value = wanted;
  const { kind, id } = await get(`search?q=${encodeURIComponent(wanted)}`);
  if (kind === "peer") return location.replace(`peer/${encodeURIComponent(id)}`);
  location.replace(`${pages[kind]}/${wanted.length < id.length ? wanted : id}`);   // the height of a block, or the digits as the node writes them
}
