// /search?q=: goes to the page of what was found.
import { getFromAny } from "./knowledge.js";
import { parameter } from "./url.js";

const pages = { block: "block", transaction: "tx", address: "address" };

export async function show() {
  const wanted = (parameter("q") ?? "").trim();
  document.querySelector("header input").value = wanted;
  const { kind, id, height } = await getFromAny(`search?q=${encodeURIComponent(wanted)}`);
  if (kind === "peer") return location.replace(`peer/${encodeURIComponent(id)}`);
  location.replace(`${pages[kind]}/${wanted.length < id.length ? height : id}`);   // a block keeps the name by which it was found
}
