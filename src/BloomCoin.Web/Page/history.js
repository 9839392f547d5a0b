// Reads the history of an address as far back as a question needs.
import { getCurrent } from "./api.js";

/** @typedef {import("./tally.js").Row} Row */

/**
 * Returns the transactions of an address, newest first, at least up to the first one that is old enough.
 * @param {string} address
 * @param {(row: Row) => boolean} isOldEnough
 * @returns {Promise<Row[]>}
 */
export async function readHistory(address, isOldEnough, pageSize = 100) {
  /** @type {Map<string, Row>} */
  const rows = new Map();
  for (let next = `addresses/${address}/history?limit=${pageSize}`; next;) {
    const [page] = await getCurrent(next, () => true);
    for (const row of page.transactions) rows.set(row.txid, row);
    next = page.transactions.some(isOldEnough) ? undefined : page.next;
  }

  return [...rows.values()];
}
