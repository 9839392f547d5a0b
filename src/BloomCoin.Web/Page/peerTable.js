// A connection as a row of a table, for the pages of peers.
import { make } from "./dom.js";
import { bar } from "./facts.js";
import { delayText, duration } from "./values.js";

/**
 * @typedef {{ address: string, direction: string, agent: string, score: number, ping?: number, bytes_received: number,
 *   bytes_sent: number, age: number, gateway: string, rank?: string, key?: string, encrypted: boolean, height: number,
 *   height_at?: string }} Connection
 * @typedef {{ address: string, since: string, until: string, kind: string, reason: string }} Ban
 */

/** The columns, each with the API's name of its order. */
export const Columns = [
  ["peer", "address"], ["gateway", "gateway"], ["direction", "direction"], ["rank", "rank"], ["score", "score"],
  ["traffic", "bytes"], ["round trip", "ping"], ["connected", "age"],
];

export const HighestScore = 2;

/** @param {number} bytes */
export function size(bytes) {
  const power = Math.min(4, Math.floor(Math.log10(Math.max(1, bytes)) / 3)), value = bytes / 1000 ** power;
  return `${value.toFixed(power > 0 && value < 10 ? 1 : 0)} ${["B", "kB", "MB", "GB", "TB"][power]}`;
}

/** @param {number | undefined} seconds */
export const roundTrip = seconds => seconds !== undefined && seconds < 0.001 ? "< 1 ms" : delayText(seconds);

/** @param {string} address With a port for one connection; without for all. */
export const peerLink = address =>
  make("a", { href: `peer/${encodeURIComponent(address.replace(/\/64$/, ""))}`, className: "hash" }, address);

/** @param {number} score */
export const toneOf = score => score < 0.5 ? "low" : score < 0.995 ? "lowered" : "sound";

/** @param {Connection} peer */
export function rowOf(peer) {
  const cells = [
    peer.gateway, peer.direction, make("span", { className: "badge", "data-rank": peer.rank }, peer.rank ?? "unknown"),
    make("span", { className: "score", "data-tone": toneOf(peer.score) }, peer.score.toFixed(2), bar(peer.score / HighestScore)),
    `${size(peer.bytes_received)} in, ${size(peer.bytes_sent)} out`, roundTrip(peer.ping), duration(peer.age),
  ];
  return make("tr", null,
    make("th", { scope: "row" }, peer.address === "hidden" ? "hidden" : peerLink(peer.address),
      make("bdi", { className: "agent note", title: peer.agent }, peer.agent)),
    cells.map((cell, i) => make("td", { "data-column": Columns[i + 1][0] }, cell)));
}
