// Calls the node's API. All addresses are relative to the base in index.html, because a proxy may serve the node below a path. An error has a sentence that says what is wrong, the HTTP status unless the node did not answer, and why a transaction was rejected.
const Prefix = "api/v1/";

// Reads a path below /api/v1, or the path of a next page as the API returns it.
export const get = path => call(path.startsWith("/") ? path.slice(1) : Prefix + path);

export const post = (path, body) => call(Prefix + path, { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify(body) });

// Keeps numbers exact that JavaScript would round, as BigInts. A sum of amounts can exceed 2^53 units.
const exact = (_, value, context) => typeof value === "number" && !Number.isSafeInteger(value) && /^\d+$/.test(context?.source) ? BigInt(context.source) : value;

async function call(path, options) {
  let answer, body;
  try {
    answer = await fetch(path, options);
    body = JSON.parse(await answer.text(), exact);
  } catch {
    throw new Error("The node does not answer.");
  }

  if (answer.ok) return body;
  const why = body.detail ?? body.title;
  throw Object.assign(new Error(`${why[0].toUpperCase()}${why.slice(1)}.`), { status: answer.status, outcome: body.outcome });
}
