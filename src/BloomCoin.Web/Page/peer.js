// /peer/{address}: a peer's history and the score of its address, which an operator can ban. Without a port: all its connections.
import { get, post, remove } from "./api.js";
import { element, make, patch, replace } from "./dom.js";
import { bar, columns, facts, title } from "./facts.js";
import { findRefusal, howToOperate, signOutButton } from "./operator.js";
import { Columns, HighestScore, roundTrip, rowOf, size, toneOf } from "./peerTable.js";
import { keepCurrent, unlessMissing } from "./refresh.js";
import { addressLink, ago, counted, duration, number } from "./values.js";

/**
 * @typedef {import("./peerTable.js").Connection} Connection
 * @typedef {{ address: string, score: number, ban?: import("./peerTable.js").Ban }} Reputation
 * @typedef {{ name: string, count: number, change: number }} Events
 * @typedef {{ connection: string, agent: string, first_seen?: string, last_seen?: string, connections: number, latency?: number,
 *   height?: number, blocks: number, transactions: number, last_disconnect?: string }} History
 */

const Pause = 2000, MaxConnections = 20, Hour = 3600;

/** @type {[string, number][]} */
const BanLengths = [["1 hour", Hour], ["24 hours", 24 * Hour], ["7 days", 7 * 24 * Hour], ["30 days", 30 * 24 * Hour]];

/** @type {Record<string, string>} What the events mean (spec/wire-protocol 7.1). */
const Meanings = {
  valid_block: "delivered a new, valid block",
  invalid_block: "sent a block that breaks a rule",
  valid_phase: "sent phases with a true coherence",
  invalid_phase: "sent phases with a false coherence",
  fast_response: "delivered blocks quickly",
  slow_response: "did not answer in time",
  disconnect: "left before it had delivered",
  protocol_violation: "sent a malformed or forbidden message",
  invalid_header: "sent a header that breaks a rule",
  rate_limited: "sent too many messages",
};

const peerPart = make("section", { id: "history" }), scorePart = make("div"), eventsPart = make("section", { id: "events" });
const connectionsPart = make("section", { id: "others" }), fault = make("p", { className: "fault", role: "alert" });
const banWarning = make("p", { id: "ban-warning", className: "fault" });

/** The number of the newest update. An older one could show a ban that has just been lifted. */
let newest = 0;

/** @param {string} name An address with or without a port, escaped for a path. */
export async function show(name) {
  const refusal = await findRefusal();
  if (refusal) return replace(element("page"), [title("Peer"), howToOperate(refusal, "Only operators can see a peer")]);

  const account = (await get(`scores/${name}`)).address, { id, path } = await get(`search?q=${name}`);
  const hasPort = path.includes("/peers/");
  let peer = hasPort ? id : undefined;
  const update = async () => {
    const request = ++newest;
    const [reputation, connected] =
      await Promise.all([get(`scores/${name}`), get(`peers?text=${encodeURIComponent(account)}&sort=rank&limit=${MaxConnections}`)]);
    if (!hasPort && connected.total === 1) peer = connected.peers[0].address;   // a peer that comes back has another port
    const [history, events, own] = peer ? await readPeer(peer, connected) : [];
    if (request !== newest) return;
    showPeer(peer, history, own, connected.total);
    showScore(reputation);
    warnOfSealers(connected.peers);
    showEvents(events?.events);
    showConnections(connected, account, own);
    [banForm.hidden, unbanButton.hidden] = [Boolean(reputation.ban), !reputation.ban];
  };
  const [banForm, unbanButton] = controls(account, update);
  await keepCurrent(update, Pause);
  replace(element("page"), [
    title(`Peer ${id}`, make("nav", { "aria-label": "Peers" }, make("a", { href: "peers" }, "← All peers"), signOutButton())),
    make("div", { className: "columns peer" }, peerPart, make("section", { id: "reputation" }, scorePart, banForm, unbanButton, fault)),
    eventsPart, connectionsPart,
  ]);
}

/**
 * Returns a peer's history, its events and its connection. Each is undefined if the node has none.
 * @param {string} peer
 * @param {{ total: number, peers: Connection[] }} connected The first connections of its address.
 */
async function readPeer(peer, connected) {
  const name = encodeURIComponent(peer);
  const [history, events, list] = await Promise.all([
    get(`peers/${name}`).catch(unlessMissing), get(`peers/${name}/events`).catch(unlessMissing),
    connected.total > MaxConnections ? get(`peers?text=${name}&limit=1`) : connected]);
  return [history, events, list.peers.find((/** @type {Connection} */ one) => one.address === peer)];
}

/**
 * Returns the form that bans the address, and the button that lifts its ban.
 * @param {string} address
 * @param {() => Promise<void>} update
 */
function controls(address, update) {
  /** @type {(button: HTMLButtonElement, request: () => Promise<unknown>) => Promise<void>} */
  const act = async (button, request) => {
    [button.disabled, fault.textContent] = [true, ""];
    try {
      await request();
      await update();
    } catch (failure) {
      fault.textContent = /** @type {Error} */ (failure).message;
    }

    button.disabled = false;
  };
  const length = make("select", { name: "seconds" },
    BanLengths.map(([label, seconds]) => new Option(label, `${seconds}`, false, seconds === 24 * Hour)));
  const reason = make("input", { name: "reason", maxLength: 200, placeholder: "optional", autocomplete: "off" });
  const ban = make("button", { id: "ban", className: "danger" }, `Ban ${address}`);
  const onsubmit = (/** @type {Event} */ event) => {
    event.preventDefault();
    return act(ban, () => post("bans", { address, seconds: Number(length.value), reason: reason.value.trim() || undefined }));
  };
  const onclick = () => act(unban, () => remove(`bans/${encodeURIComponent(address)}`));
  const unban = make("button", { id: "unban", type: "button", className: "primary", onclick }, "Lift the ban");
  return [
    make("form", { onsubmit },
      make("div", { className: "beside" }, make("label", null, "Ban for", length), make("label", null, "Reason", reason)),
      banWarning, ban, make("p", { className: "note" }, "A ban closes all connections of the address, and refuses new ones.")),
    unban,
  ];
}

/**
 * @param {string | undefined} peer
 * @param {History | undefined} history
 * @param {Connection | undefined} own
 * @param {number} connections Those of its address.
 */
function showPeer(peer, history, own, connections) {
  peerPart.hidden = !peer && connections > 0;   // the reader has to choose one of them
  const isConnected = Boolean(own) || (history?.connection ?? "none") !== "none";
  const state = own ? `Connected to ${own.gateway}, ${own.direction}.` : isConnected ? "Connected." : "Not connected.";
  patch(peerPart, [
    make("p", { className: isConnected ? "state final" : "state gone", role: "status" }, state),
    !history && !isConnected && make("p", { className: "note" },
      "The node remembers peers that it has dialled, and any other one for about two minutes after its connection."),
    history && facts([
      ["Address", make("span", { className: "hash whole" }, peer)],
      ["User agent", make("bdi", { className: "whole" }, history.agent || "none"), "What the peer says of itself."],
      ["Rank", own?.rank && make("span", { className: "badge", "data-rank": own.rank }, own.rank)],
      ["Key", own?.key && addressLink(own.key), "The peer has proved that it owns this key."],
      ["Traffic", own && `${size(own.bytes_received)} in, ${size(own.bytes_sent)} out, ${own.encrypted ? "with" : "without"} TLS`],
      ["Round trip", own && roundTrip(own.ping), "Of the last PING, or else of the handshake."],
      ["Height", own && make("span", null, number(own.height), own.height_at && make("span", null, ", claimed ", ago(own.height_at))),
        "A peer does not announce every block, so it may have more by now."],
      ["Connected for", own && duration(own.age)],
      ["First recorded", own && history.connections === 1 ? undefined : history.first_seen && ago(history.first_seen)],
      ["Last seen", isConnected ? undefined : history.last_seen && ago(history.last_seen)],
      ["Connections", number(history.connections)],
      ["Delivered", `${counted(history.blocks, "new block")}, ${counted(history.transactions, "transaction")}`],
      ["Response time", history.latency === undefined ? undefined : roundTrip(history.latency), "On average, for headers."],
      ["Last disconnect", history.last_disconnect && make("bdi", { className: "whole" }, history.last_disconnect)],
    ]),
  ]);
}

/** @param {Connection[]} connections The first connections of the address, by rank. */
function warnOfSealers(connections) {
  const keys = new Set(connections.filter(one => one.rank === "sealer").map(one => `the sealer ${one.key?.slice(0, 12)}`));
  banWarning.hidden = keys.size === 0;
  banWarning.textContent = banWarning.hidden ? "" : `A ban also disconnects ${[...keys].join(" and ")}, so payments can stop.`;
}

/** @param {Reputation} reputation */
function showScore({ address, score, ban }) {
  patch(scorePart, [
    make("h2", { className: "whole" }, `Reputation of ${address}`),
    make("p", { className: "score figure", "data-tone": toneOf(score) }, score.toFixed(2), bar(score / HighestScore)),
    make("p", { className: "note" },
      "A score lies between 0 and 2. It starts at 1, and returns halfway to 1 every six hours. A very low one bans the address."),
    ban && make("div", { className: "banned", role: "status" },
      make("b", null, ban.kind === "manual" ? "Banned by an operator" : "Banned for its score"),
      make("p", null, `until ${ban.until.replace("T", " ").replace("Z", " UTC")}`),
      make("bdi", { className: "note whole" }, ban.reason)),
  ]);
}

/** @param {number} change */
const signed = change => `${change < 0 ? "−" : "+"}${Math.abs(change).toFixed(2)}`;

/** @param {Events[] | undefined} events */
function showEvents(events) {
  eventsPart.hidden = !events;
  patch(eventsPart, [
    make("h2", null, "What made its score"),
    make("p", { className: "note" },
      "The events of this peer. Other connections of its address count too, and the score stops at 0 and 2, so it is not their sum."),
    make("table", null, columns(["event", "times", "each", "together"]), make("tbody", null,
      events?.toSorted((one, other) => Math.sign(other.count) - Math.sign(one.count)).map(({ name, count, change }) =>
        make("tr", { "data-event": name, className: count === 0 ? "never" : undefined },
          make("th", { scope: "row" }, make("span", { className: "hash" }, name), make("span", { className: "note" }, Meanings[name])),
          make("td", null, number(count)), make("td", null, signed(change)),
          make("td", { className: count === 0 ? undefined : change < 0 ? "danger" : "final" }, count ? signed(count * change) : "–"))))),
  ]);
}

/**
 * @param {{ total: number, peers: Connection[] }} connected
 * @param {string} account
 * @param {Connection | undefined} own
 */
function showConnections({ total, peers }, account, own) {
  connectionsPart.hidden = total === (own ? 1 : 0);
  patch(connectionsPart, connectionsPart.hidden ? [] : [
    make("div", { className: "heading" }, make("h2", null, `${counted(total, "connection")} of ${account}`),
      total > peers.length && make("a", { className: "note-link", href: `peers?text=${encodeURIComponent(account)}` }, "All of them")),
    make("table", { className: "peers" }, columns(Columns.map(([label]) => label)),
      make("tbody", null, peers.toSorted((one, other) => one.address.localeCompare(other.address)).map(rowOf))),
  ]);
}
