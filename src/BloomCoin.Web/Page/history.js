// Reads the history of an address as far back as a question needs.
import { getCurrent } from "./api.js";

/** @typedef {import("./tally.js").Row} Row */

/**
 * Returns the transactions of an address, newest first, at least up to the first one that is old enough.
 * @param {string} address
 * @param {(row: Row) => boolean} isOldEnough
 * @param {(page: { indexed_height: number, isBehind: boolean }) => boolean} [isNewEnough] Gets each page. An old one is read again.
 * @returns {Promise<Row[] & { isOutdated: boolean }>} Outdated if no node had a page that is new enough.
 */
export async function readHistory(address, isOldEnough, isNewEnough = () => true) {
  /** @type {Map<string, Row>} */
  const rows = new Map();
  let isOutdated = false;
  for (let next = `addresses/${address}/history?limit=100`; next;) {
    const [page] = await getCurrent(next, isNewEnough);
    isOutdated ||= !isNewEnough(page);
    for (const row of page.transactions) rows.set(row.txid, row);
    next = page.transactions.some(isOldEnough) ? undefined : page.next;
  }

  return Object.assign([...rows.values()], { isOutdated });
}
