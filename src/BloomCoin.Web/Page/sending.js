// Gives the state machine of order.js the node, the journal and the key.
import { loadTransaction, parentsOf, readAncestors } from "./ancestors.js";
import { get, post } from "./api.js";
import { nextChange } from "./changes.js";
import * as journal from "./journal.js";
import { pay, versionsOf } from "./order.js";
import { raiseFee, signOrder } from "./payment.js";
import { conditionsOf } from "./refunds.js";
import { genesis } from "./url.js";

/**
 * @typedef {{ address: string, sign: (bytes: Uint8Array) => Promise<Uint8Array> }} Signer
 * @typedef {import("./journal.js").StoredOrder} StoredOrder
 */

/** The first and the longest pause between two questions about a payment, in milliseconds. News of the address end a pause at once. */
const FirstPause = 1000, LongestPause = 10_000;

/** How often to choose coins whose ancestors cannot be read, before the order is given up. */
const MaxChoices = 3;

/**
 * Pays an order, or continues to, and returns it when it is final.
 * @param {Pick<StoredOrder, "id" | "payer" | "order" | "amount"> & { feeRate?: number }} wanted With the amount and the fee rate to which
 * the payer has agreed.
 * @param {Signer | undefined} signer Without one, only the stored transaction is followed.
 * @param {import("./order.js").Means["report"]} report
 * @returns {Promise<{ paid: StoredOrder, isSignedHere: boolean }>}
 * @throws {import("./order.js").NotPaid}
 */
export async function send({ id, payer, order, amount, feeRate }, signer, report) {
  /** @type {import("./journal.js").Facts} */
  let facts = { id, payer, order, signedAt: 0 };
  let wait = FirstPause, change = nextChange();
  const pause = async () => {
    await Promise.race([change, new Promise(resume => setTimeout(resume, wait))]);
    [wait, change] = [Math.min(LongestPause, 1.5 * wait), nextChange()];
  };
  const written = new Set(), start = Date.now();

  /** @type {Record<string, string>} */
  let ancestors = {};
  const listOthers = async () => (await journal.listRecent(payer, facts.network)).filter(stored => stored.id !== id);
  const { signed, block } = await pay({
    entry: {
      read: async () => {
        const stored = await journal.read(id);
        if (genesis && (stored?.network ?? genesis) !== genesis) throw new Error("A tab of another network has begun the same order.");
        [facts, ancestors] = [stored ?? facts, stored?.ancestors ?? {}];
        return stored;
      },
      write: async one => {
        await journal.write({ ...facts, block: undefined, others: [], ...one });
        written.add(one.txid);
        ancestors = one.ancestors ?? {};
      },
      remove: () => journal.remove(id),
      exclusively: journal.exclusively,
    },
    sign: async lost => {
      if (!signer) throw new Error("Another payment of your key has used the same coins first.");
      facts = { id, payer, order, network: (await get("network")).genesis, signedAt: 0 };
      const recent = await listOthers();
      for (const doubted = [...lost]; doubted.length < lost.length + MaxChoices;) {
        const one = await signOrder(signer, order, pause, () => conditionsOf(payer, order), recent, doubted);
        if (one.amount > amount) throw new Error("More coins have arrived since the amount was shown.");
        const ancestors = await readAncestors(one.hex);
        facts.signedAt = Date.now();
        if (ancestors) return { ...one, ancestors };
        doubted.push(one);
      }

      throw new Error("Nothing was sent: the node does not show the payments from which your coins come.");
    },
    raise: async cheap => {
      const one = signer && await raiseFee(signer, order, cheap, feeRate), ancestors = one && await readAncestors(one.hex);
      return ancestors && { ...one, ancestors };
    },
    submit: hex => post("transactions", { hex }),
    find: txid => get(`transactions/${txid}`),
    parentsOf,
    load: async txid => ancestors[txid] ?? (await listOthers()).flatMap(versionsOf).find(one => one.txid === txid)?.hex
      ?? loadTransaction(txid),

    // A balancer that rotates could give each kind of request to the same node in every round, unless their number is random.
    copies: () => Date.now() - start < FirstPause ? 1 : 2 + Math.floor(3 * Math.random()),
    pause,
    report: (progress, reason) =>
      report(progress === "rejected" && Math.abs(Date.now() - facts.signedAt) < journal.LongestLag ? "delayed" : progress, reason),
  });

  // The payment is final even if this fails. The next visit then asks the node again.
  const paid = { ...facts, ...signed, ancestors: {}, block, finalAt: Date.now() };
  await journal.exclusively(async () => {
    const stored = await journal.read(id);
    if (!stored || versionsOf(stored).some(({ txid }) => txid === paid.txid)) await journal.write(paid);
  }).catch(() => undefined);
  return { paid, isSignedHere: versionsOf(signed).some(({ txid }) => written.has(txid)) };
}
