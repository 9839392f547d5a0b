// Reads the history of an address as far back as a question needs.
import { getCurrent } from "./api.js";

/** @typedef {import("./tally.js").Row} Row */

/**
 * Returns the rows of some pages, newest first, at least up to the first one that is old enough.
 * @param {string} path That of the first page.
 * @param {(row: Row) => boolean} isOldEnough
 * @returns {Promise<{ rows: Row[], hasOlder: boolean, lacksNewest: boolean, now: number }>} With whether the node may lack the newest
 * transactions, and with the node's time, because the clock of a phone can be wrong.
 */
export async function readPages(path, isOldEnough, maxPages = Infinity) {
  /** @type {Map<string, Row>} */
  const rows = new Map();
  for (let next = path, count = 1, lacksNewest = false; ; count++) {
    const [page] = await getCurrent(next, () => true);
    for (const row of page.transactions) rows.set(row.txid, row);
    lacksNewest ||= Boolean(page.isBehind || page.incomplete);
    next = page.next;
    if (page.transactions.some(isOldEnough) || !next || count === maxPages)
      return { rows: [...rows.values()], hasOlder: Boolean(next), lacksNewest, now: page.answeredAt || Date.now() };
  }
}

/** @type {(address: string, isOldEnough: (row: Row) => boolean, maxPages?: number) => Promise<Row[]>} */
export const readHistory = async (address, isOldEnough, maxPages) =>
  (await readPages(`addresses/${address}/history?limit=100`, isOldEnough, maxPages)).rows;
