// /search?q=: goes to the page of what was found.
import { lookUp } from "./claims.js";
import { load } from "./keys.js";
import { getFromAny } from "./knowledge.js";
import { nameOf } from "./marks.js";
import { parameter } from "./url.js";

const pages = { block: "block", transaction: "tx", address: "address" };

export async function show() {
  const wanted = (parameter("q") ?? "").trim();
  document.querySelector("header input").value = wanted;
  const { kind, id, height } = await getFromAny(`search?q=${encodeURIComponent(wanted)}`).catch(failure => findOrder(wanted, failure));
  if (kind === "peer") return location.replace(`peer/${encodeURIComponent(id)}`);
  location.replace(`${pages[kind]}/${kind === "block" && wanted.length < id.length ? height : id}`);   // a block keeps its name
}

// An id belongs to a key: to the address before it, or else to the key of this browser's wallet.
async function findOrder(wanted, failure) {
  const [, named, id = wanted] = /^([0-9a-f]{64})\s+(.+)$/i.exec(wanted) ?? [];
  const payer = isSecureContext && [400, 404].includes(failure.status) && (named ?? (await load())?.address);
  if (!payer) throw failure;
  const name = await nameOf(id), claimIn = funds => funds.claims.find(claim => claim.name === name);
  const funds = await lookUp(payer, [name], claimIn);
  if (claimIn(funds)) return { kind: "transaction", id: claimIn(funds).txid };
  const unknown = new Error(`This node knows no payment of that key with the id ${id}.`);
  throw named ? Object.assign(unknown, { status: 404, isBehind: funds.isBehind }) : failure;
}
