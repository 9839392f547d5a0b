// Reads JSON and files from the node's API, through proxies and links that can fail.
import { genesis, root } from "./url.js";

/**
 * @typedef {object} Details
 * @property {number} [status] Only if the node itself has answered. A proxy's status does not say what the node has done.
 * @property {string} [outcome] Why a transaction was rejected.
 * @property {import("./claims.js").Block} [rival]
 * @property {string} [cause] Why the same request may succeed later: "busy" or "missing_input".
 * @property {number} [rule] The rule of the chain that a transaction breaks.
 * @property {boolean} [isOverload] Whether the node or a proxy has answered 429 or 503.
 * @property {boolean} [isUnread] Whether the answer says that the request was not carried out, and may be repeated.
 * @property {boolean} [isSilent] Whether the page has given up waiting for the answer.
 * @property {boolean} [isBehind] Whether the node says that it is not current.
 * @property {boolean} [isSettled] Whether the node would give the same answer to another attempt.
 * @property {string} [path] That of a read, as get takes it.
 *
 * @typedef {Error & Details} Failure Its message is a sentence for the user.
 *
 * @typedef {{ headers: Headers, parts: Uint8Array<ArrayBuffer>[] }} Body
 */

/**
 * @template T
 * @typedef {(body: Body) => T | undefined} Decoder Returns undefined for a body that has another type, or is incomplete.
 */

const Prefix = "api/v1/";

/** In milliseconds. The node gives up a request after 10 s, and sends a heartbeat every 20 s on a stream. */
export const LongestSilence = 30_000;

/** How often to send a read that fails, and one that meets a node that hangs, or a rate limit, which all phones in a Wi-Fi share. */
const Attempts = 3, AttemptsAtLimit = 8;

/** How often to read what a node may have outdated. Behind a balancer, each read can reach another node. */
export const Reads = 4;

/** The longest wait for a Retry-After, in seconds. */
const LongestWait = 60;

/** @type {Map<string, Promise<unknown>>} The waits for Retry-After by path. They also hold for callers that repeat a request themselves. */
const waits = new Map();

/** @type {Map<symbol, string>} Why each request is being repeated. */
const repeating = new Map();

/** @type {Record<string, string>} */
let credentials = {};

/**
 * Sends a token with all further requests. A header takes only ASCII, so any other token travels as a password.
 * @param {string | null} token Null for none.
 */
export function useToken(token) {
  const asPassword = () => `Basic ${btoa(String.fromCharCode(...new TextEncoder().encode(`:${token}`)))}`;
  credentials = token ? { Authorization: /^[ -~]+$/.test(token) ? `Bearer ${token}` : asPassword() } : {};
}

/** @param {string} path A path below /api/v1, or the path of a next page as the API returns it. */
export const get = (path, decode = decodeJson) => call(path.startsWith("/") ? path.slice(1) : Prefix + path, decode);

/**
 * Reads until a node that calls itself current gives a good answer, and returns only that one. Otherwise returns all, the newest first.
 * Each gets the fields isBehind, mayPay and answeredAt from its headers.
 * @param {string} path
 * @param {(answer: any) => boolean} isGood A node may be behind and not know it yet.
 * @returns {Promise<any[]>}
 */
export async function getCurrent(path, isGood) {
  /** @type {any[]} */
  const answers = [];
  const decode = (/** @type {Body} */ body) => {
    const value = decodeJson(body), { headers } = body, answeredAt = Date.parse(headers.get("Date") ?? "");
    return value && { ...value, isBehind: headers.has("Bloom-Behind"), mayPay: headers.get("Bloom-May-Pay") !== "no", answeredAt };
  };
  for (let read = 1; read <= Reads; read++) {
    const isLast = read === Reads && answers.length === 0;
    const answer = await get(path, decode).catch(failure => failure.isBehind && !isLast ? undefined : Promise.reject(failure));
    if (answer && !answer.isBehind && isGood(answer)) return [answer];
    if (answer) answers.push(answer);
  }

  return answers.sort((a, b) => a.isBehind - b.isBehind || (b.height ?? b.indexed_height) - (a.height ?? a.indexed_height));
}

/** @type {(path: string, body: unknown) => Promise<any>} */
export const post = (path, body) =>
  call(Prefix + path, decodeJson, { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify(body) });

/** @param {string} path */
export const remove = path => call(Prefix + path, ({ parts }) => parts.length === 0 || undefined, { method: "DELETE" });

/** @satisfies {Record<string, Decoder<Blob>>} */
const FileDecoders = {
  "application/json": body => decodeJson(body) && new Blob(body.parts),
  "application/octet-stream": body => new Blob(body.parts),

  // A proxy can end a table after any row. So the node adds a last line on request.
  "text/csv": ({ headers, parts }) => {
    const lastLine = headers.has("Bloom-End") ? `${headers.get("Bloom-End")}\r\n` : "", end = `\n${lastLine}`, table = new Blob(parts);
    const tail = String.fromCharCode(...parts.slice(-end.length).flatMap(part => [...part.slice(-end.length)]));
    return tail.endsWith(end) ? table.slice(0, table.size - lastLine.length) : undefined;
  },
};

/**
 * @param {string} path That of a table must have a query.
 * @param {keyof typeof FileDecoders} type
 */
export async function getFile(path, type) {
  const file = await call(`${Prefix}${path}${type === "text/csv" ? "&end=true" : ""}`,
    body => body.headers.get("Content-Type")?.startsWith(type) ? FileDecoders[type](body) : undefined);
  return new Blob([file], { type });
}

/**
 * Says why the node's answers may be out of date; without a reason, that they no longer are. The live view has the node's health instead.
 * @param {string | null} reason
 */
export const showLag = reason => showNotice("behind", reason ? `This page may be out of date: ${reason}.` : "");

/**
 * Says why a request has failed, until the node answers another one. Without a message, says why one is being repeated, if any is.
 * @param {string} [message]
 */
export const showTrouble = message => showNotice("trouble", message ?? [...repeating.values()].at(-1) ?? "");

/** @type {(id: string, words: string) => void} */
const showNotice = (id, words) => void Object.assign(document.getElementById(id) ?? {}, { hidden: !words, textContent: words });

/** @param {number} seconds Up to half as many are added, so that the phones in a hall do not all ask in the same moment. */
const pause = seconds => new Promise(resume => setTimeout(resume, seconds * (1000 + 500 * Math.random())));

/**
 * Keeps numbers exact that JavaScript would round, as BigInts. A sum of amounts can exceed 2^53 units.
 * @type {(key: string, value: unknown, context?: { source?: string }) => unknown}
 */
const exact = (_, value, { source = "" } = {}) =>
  typeof value === "number" && !Number.isSafeInteger(value) && /^\d+$/.test(source) ? BigInt(source) : value;

/** @type {Decoder<any>} */
function decodeJson({ parts }) {
  try {
    const text = new TextDecoder(), value = JSON.parse(parts.map(part => text.decode(part, { stream: true })).join(""), exact);
    return value instanceof Object ? value : undefined;
  } catch {
    return undefined;
  }
}

/**
 * @template T
 * @param {string} path
 * @param {Decoder<T>} decode
 * @param {RequestInit} [change] Of a request that is no read, and so is not safe to repeat.
 * @returns {Promise<T>}
 * @throws {Failure}
 */
async function call(path, decode, change) {
  const request = Symbol();
  let trouble;
  try {
    for (let attempt = 1; ; attempt++) {
      await waits.get(path);
      try {
        return await ask(path, decode, change);
      } catch (failure) {
        // A change is repeated only if it was not carried out.
        const { status, isSettled, isOverload, isUnread, isSilent, message } = /** @type {Failure} */ (failure);
        const isPatient = isUnread || (!change && (isSilent || (isOverload && !status)));
        if (isSettled || attempt >= (isPatient ? AttemptsAtLimit : change ? 1 : Attempts)) {
          trouble = isSettled ? undefined : message;
          throw Object.assign(/** @type {Failure} */ (failure), { path: change ? undefined : `/${path}` });
        }

        repeating.set(request, `${message} Trying again…`);
        showTrouble();
        if (attempt > 1 || (isOverload && !waits.has(path))) await pause(Math.max(attempt - 1, 0.5));
      }
    }
  } finally {
    repeating.delete(request);
    showTrouble(trouble);
  }
}

/**
 * Makes one attempt.
 * @template T
 * @param {string} path
 * @param {Decoder<T>} decode
 * @param {RequestInit} [change]
 */
async function ask(path, decode, change) {
  const { answer: { ok, status, headers, redirected, url }, body } = await receive(path, change);
  const value = ok && status !== 206 ? decode(body) : undefined;
  if (isForeign(headers, /** @type {{ genesis?: string } | undefined} */ (value)?.genesis)) {
    throw Object.assign(
      new Error("The node belongs to another network than this page. If the network was replaced, reload the page."),
      { isUnread: status === 421 });
  }

  if (ok) {
    if (value === undefined) throw new Error("The answer is incomplete, or not the node's. If you have to sign in, reload the page.");
    showLag(headers.get("Bloom-Behind-Reason"));
    return value;
  }

  const after = headers.get("Retry-After") ?? "", now = Date.parse(headers.get("Date") ?? "") || Date.now();
  const seconds = /^\d+$/.test(after) ? Number(after) : (Date.parse(after) - now) / 1000;
  const isBehind = headers.has("Bloom-Behind");   // then the wait would also keep the page from the nodes that are current
  if (seconds > 0 && (!isBehind || status === 429)) waits.set(path, pause(Math.min(seconds, LongestWait)).then(() => waits.delete(path)));

  const { status: stated, detail, outcome, rival, rule, cause } = decodeJson(body) ?? {};
  const limits = { isOverload: status === 429 || status === 503, isUnread: status === 429 || cause === "busy" };
  const isFromNode = (stated === status && typeof detail === "string") || (status === 422 && outcome !== undefined);
  const isForOtherPath = redirected && !url.toLowerCase().includes(path.split("?")[0].toLowerCase());
  if (!isFromNode || isForOtherPath) throw Object.assign(new Error(`The node does not answer (status ${status}).`), limits);
  if (isBehind) showLag(headers.get("Bloom-Behind-Reason"));
  const isForOperators = status >= 500 && document.body.dataset.audience === "guests";
  const why = isForOperators ? "the node cannot answer right now" : detail || `the node answers with status ${status}`;
  const typed = [...new URLSearchParams(path.split("?")[1]).values()].some(value => why.startsWith(`${value.trim()} `));   // keeps its case
  throw Object.assign(new Error(`${typed ? why[0] : why[0].toUpperCase()}${why.slice(1)}.`),
    { status, outcome, rival, rule, cause, ...limits, isBehind, isSettled: isBehind || (status < 500 && status !== 429) });
}

/** Makes a node of another network refuse a request. */
const ownNetwork = /** @type {Record<string, string>} */ (genesis ? { "Bloom-Network": genesis } : {});

/**
 * Returns whether an answer is from another network than the page.
 * @param {Headers} headers
 * @param {string} [named] The genesis hash in the body.
 */
const isForeign = (headers, named) => Boolean(genesis) && (headers.get("Bloom-Network") ?? named ?? genesis) !== genesis;

/**
 * Reads a stream of server-sent events until it ends. An EventSource could not tell from which network they are.
 * @param {string} path Relative to the node's URL.
 * @param {AbortSignal} signal
 * @param {(kind: string | undefined, data: string) => void} handle
 */
export async function listen(path, signal, handle) {
  const { ok, headers, body } =
    await fetch(root + path, { headers: { Accept: "text/event-stream", ...ownNetwork }, cache: "no-store", signal });
  if (!ok || !body || isForeign(headers)) return;
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  for (let rest = "", part; (part = (await reader.read()).value);) {
    const events = (rest + part).split("\n\n");
    rest = events.pop() ?? "";
    for (const event of events) handle(/^event: ?(.*)/m.exec(event)?.[1], /^data: ?(.*)/m.exec(event)?.[1] ?? "");
  }
}

/**
 * Returns a whole answer, however long it takes while bytes arrive. The page's content security policy stops redirects to other hosts.
 * @param {string} path
 * @param {RequestInit} [change]
 */
async function receive(path, change) {
  const silence = new AbortController(), watch = () => setTimeout(() => silence.abort(), LongestSilence), parts = [];
  let timer = watch();
  try {
    const headers = { ...change?.headers, ...credentials, ...ownNetwork };
    const answer = await fetch(root + path, { ...change, headers, cache: "no-store", signal: silence.signal });
    const reader = answer.body?.getReader();
    for (let part; (part = (await reader?.read())?.value); timer = watch()) {
      clearTimeout(timer);
      parts.push(part);
    }

    return { answer, body: { headers: answer.headers, parts } };
  } catch {
    throw Object.assign(new Error("The node does not answer."), { isSilent: silence.signal.aborted });
  } finally {
    clearTimeout(timer);
  }
}
