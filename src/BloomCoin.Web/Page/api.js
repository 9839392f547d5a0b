// Calls the node's API. All addresses are relative to the base in index.html, because a proxy may serve the node below a path.
// An error has a sentence that says what is wrong, the HTTP status unless the node did not answer, and why a transaction was rejected.
const Prefix = "api/v1/";

// A bookmark may have the token in its URL. The browser remembers it; but fetch refuses such URLs, and links and codes must not show it.
document.querySelector("base").href = Object.assign(new URL(document.baseURI), { username: "", password: "" }).href;

// The node gives up a request after 10 s. Without a limit here, a connection that has died silently would be awaited for minutes.
const Timeout = 30_000;

// How often to send a request that the node has turned away unread, because all phones in a Wi-Fi share one limit.
const Attempts = 6;

// Reads a path below /api/v1, or the path of a next page as the API returns it.
export const get = path => call(path.startsWith("/") ? path.slice(1) : Prefix + path);

export const post = (path, body) => call(Prefix + path, { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify(body) });

// Keeps numbers exact that JavaScript would round, as BigInts. A sum of amounts can exceed 2^53 units.
const exact = (_, value, context) => typeof value === "number" && !Number.isSafeInteger(value) && /^\d+$/.test(context?.source) ? BigInt(context.source) : value;

// Says why the node's answers may be out of date; without a reason, that they no longer are. The live view has the node's health instead.
export function showLag(reason) {
  const notice = document.getElementById("behind");
  if (notice) Object.assign(notice, { hidden: !reason, textContent: reason ? `This page may be out of date: ${reason}.` : "" });
}

async function call(path, options, attempt = 1) {
  let answer, body;
  try {
    answer = await fetch(path, { ...options, signal: AbortSignal.timeout(Timeout) });
    body = JSON.parse(await answer.text(), exact);
  } catch (failure) {
    // One broken connection must not leave a page empty. Only a read is safe to repeat.
    if (!options && attempt === 1 && failure.name !== "TimeoutError") return call(path, options, attempt + 1);
    throw new Error("The node does not answer.");
  }

  if (answer.ok || answer.headers.has("Bloom-Behind")) showLag(answer.headers.get("Bloom-Behind-Reason"));
  if (answer.ok) return body;
  if (answer.status === 429 && attempt < Attempts) {
    await new Promise(resume => setTimeout(resume, 1000 * (1 + Math.random() * attempt)));
    return call(path, options, attempt + 1);
  }

  const isForOperators = answer.status >= 500 && document.body.dataset.audience === "guests";
  const why = isForOperators
    ? "the node cannot answer right now"
    : body?.detail ?? body?.title ?? `the node answers with status ${answer.status}`;
  throw Object.assign(new Error(`${why[0].toUpperCase()}${why.slice(1)}.`),
    { status: answer.status, outcome: body?.outcome, rival: body?.rival });
}
