// Gives the state machine of order.js the node, the journal and the key.
import { get, post } from "./api.js";
import { fromHex } from "./bytes.js";
import { nextChange } from "./changes.js";
import * as journal from "./journal.js";
import { pay, versionsOf } from "./order.js";
import { raiseFee, signOrder, spentBy } from "./payment.js";
import { conditionsOf } from "./refunds.js";

/**
 * @typedef {{ address: string, sign: (bytes: Uint8Array) => Promise<Uint8Array> }} Signer
 * @typedef {import("./journal.js").StoredOrder} StoredOrder
 */

/** The first and the longest pause between two questions about a payment, in milliseconds. News of the address end a pause at once. */
const FirstPause = 1000, LongestPause = 10_000;

/**
 * Pays an order, or continues to, and returns it when it is final.
 * @param {Pick<StoredOrder, "id" | "payer" | "order" | "amount">} wanted With the amount to which the payer has agreed.
 * @param {Signer | undefined} signer Without one, only the stored transaction is followed.
 * @param {import("./order.js").Means["report"]} report
 * @returns {Promise<{ paid: StoredOrder, isSignedHere: boolean }>}
 * @throws {import("./order.js").NotPaid}
 */
export async function send({ id, payer, order, amount }, signer, report) {
  /** @type {import("./journal.js").Facts} */
  let facts = { id, payer, order, signedAt: 0 };
  let wait = FirstPause, change = nextChange();
  const pause = async () => {
    await Promise.race([change, new Promise(resume => setTimeout(resume, wait))]);
    [wait, change] = [Math.min(LongestPause, 1.5 * wait), nextChange()];
  };
  const written = new Set();
  const listOthers = async () => (await journal.listRecent(payer, facts.network)).filter(stored => stored.id !== id);
  const { signed, block } = await pay({
    entry: {
      read: async () => {
        const stored = await journal.read(id);
        facts = stored ?? facts;
        return stored;
      },
      write: async one => {
        await journal.write({ ...facts, block: undefined, others: [], ...one });
        written.add(one.txid);
      },
      remove: () => journal.remove(id),
      exclusively: journal.exclusively,
    },
    sign: async () => {
      if (!signer) throw new Error("Another payment of your key has used the same coins first.");
      facts = { id, payer, order, network: (await get("network")).genesis, signedAt: Date.now() };
      const recent = (await listOthers()).map(({ hex }) => hex);
      const one = await signOrder(signer, order, pause, () => conditionsOf(payer, order), recent);
      if (one.amount > amount) throw new Error("More coins have arrived since the amount was shown.");
      return one;
    },
    raise: async cheap => signer && raiseFee(signer, order, cheap),
    submit: hex => post("transactions", { hex }),
    parents: async hex => {
      const makers = new Set(spentBy(fromHex(hex)).map(coin => coin.split(":")[0]));
      return (await listOthers()).flatMap(versionsOf).filter(({ txid }) => makers.has(txid));
    },
    find: txid => get(`transactions/${txid}`),
    pause,
    report,
  });

  // The payment is final even if this fails. The next visit then asks the node again.
  const paid = { ...facts, ...signed, block, finalAt: Date.now() };
  await journal.exclusively(async () => {
    const stored = await journal.read(id);
    if (!stored || versionsOf(stored).some(({ txid }) => txid === paid.txid)) await journal.write(paid);
  }).catch(() => undefined);
  return { paid, isSignedHere: versionsOf(signed).some(({ txid }) => written.has(txid)) };
}
