// The requests of the till. They are kept in the browser, so that a reload or a restart does not lose them.
import { format } from "./addressText.js";
import { get } from "./api.js";
import { readHistory } from "./history.js";
import { isFinalProved, learn, lookUp } from "./knowledge.js";
import { findPayments } from "./tally.js";

/**
 * @typedef {object} TillRequest
 * @property {string} code Tells it apart from all other requests, also of other tills. It is the end of the reference.
 * @property {string} address
 * @property {number} amount
 * @property {string} reference
 * @property {string} link
 * @property {number} since The height of a block that is older than the request, and will stay on the chain.
 * @property {number} madeAt In milliseconds since 1970.
 * @property {import("./tally.js").Payment[]} payments As they were last seen. The history forgets an undone one.
 */

const Prefix = "bloomcoin.request.", MaxKept = 200;

/** How far to look back for a busy address whose newest payments are not final yet, in blocks. */
const MaxUndone = 20;

/** 32 characters that are not mistaken for each other; eight of them have 40 bits. */
const Alphabet = "0123456789ABCDEFGHJKMNPQRSTVWXYZ", CodeLength = 8;

/** @param {TillRequest} request */
const save = request => localStorage.setItem(Prefix + request.code, JSON.stringify(request));

/** @returns {TillRequest[]} Newest first. */
const listAll = () => Object.keys(localStorage).filter(name => name.startsWith(Prefix))
  .flatMap(name => JSON.parse(localStorage.getItem(name) ?? "[]")).sort((a, b) => b.madeAt - a.madeAt);

/** Returns the requests of this network, newest first. Another one may have had the same URL. */
export async function listRequests() {
  const { genesis } = await get("network");
  return listAll().filter(({ link }) => new URL(link).searchParams.get("network") === genesis.slice(0, 8));
}

/**
 * @param {string} address
 * @param {string} amount In coins.
 * @param {string} purpose
 * @returns {Promise<TillRequest>}
 */
export async function createRequest(address, amount, purpose) {
  const code = Array.from(crypto.getRandomValues(new Uint8Array(CodeLength)), byte => Alphabet[byte % Alphabet.length]).join("");
  const [asked, history] = await Promise.all([
    get(`payment-request?${new URLSearchParams({ to: format(address), amount, reference: `${purpose.trim()} #${code}`.trim() })}`),
    get(`addresses/${address}/history?limit=25`),
  ]);

  /** @type {import("./tally.js").Row[]} */
  const rows = history.transactions;
  const since = rows.find(row => row.final)?.height ?? (rows.at(-1)?.height ?? 0) - MaxUndone;
  const { reference, link } = asked;
  const request = { code, address, amount: asked.amount, reference, link, since, madeAt: Date.now(), payments: [] };
  for (const old of listAll().slice(MaxKept - 1)) localStorage.removeItem(Prefix + old.code);
  save(request);
  return request;
}

/**
 * Reads the payments of requests to one address, and saves them in each.
 * @param {TillRequest[]} requests
 */
export async function refreshRequests(requests) {
  const since = Math.min(...requests.map(request => request.since));
  const rows = await readHistory(requests[0].address, row => (row.height ?? Infinity) <= since);
  for (const request of requests) {
    const found = findPayments(rows, request.reference);
    const missing = request.payments.filter(seen => !found.some(payment => payment.output === seen.output));
    const known = new Map(request.payments.map(payment => [payment.output, payment]));
    request.payments = [...await Promise.all(missing.map(askFor)), ...found.map(told => learn(known.get(told.output), told))];
    save(request);
  }
}

/**
 * Asks for a payment that the history no longer lists. It is not always undone: the history omits some pending ones of a full mempool,
 * and one node of several may be behind.
 * @param {import("./tally.js").Payment} payment
 * @returns {Promise<import("./tally.js").Payment>}
 */
async function askFor(payment) {
  if (isFinalProved && payment.state === "final") return payment;
  const { state } = await lookUp(payment.output.split(":")[0]);
  return state === "unknown" ? payment : { ...payment, state: state === "missing" ? "undone" : state };
}
