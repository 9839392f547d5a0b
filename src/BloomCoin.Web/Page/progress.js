// The words of the checkout while a payment, a cancellation or the closing of a name is not decided.

/**
 * @typedef {import("./order.js").Progress} Progress
 * @typedef {import("./screen.js").Tone} Tone
 */

export const NotCancelled = "Your cancellation has not arrived, as far as this page knows, so the payment can still be made.";

/** @type {Record<Progress, [Tone, string, string]>} */
const Steps = {
  sending: ["pending", "Paying…", "Asking the network."],
  waiting: ["pending", "Paying…", "Your coins wait for the next block."],
  pending: ["pending", "Paying…", "Sent. It waits for a block."],
  in_block: ["pending", "Paying…", "It is in a block, which is not final yet."],
  unreachable: ["unsure", "No answer yet", "It may be paid already. This page keeps trying."],
  delayed: ["unsure", "Not decided yet", "This node does not accept it now, but another one may have it. This page keeps trying."],
  underpaid: ["pending", "Paying…", "Sent, but the network's fee has risen since. It may wait for long, unless you pay the present fee."],
  held: ["pending", "Paying…", "Another transaction has this id, and waits for a block."],
  sealed: ["pending", "Paying…", "Another transaction has this id, in a block that is not final yet."],
  cancelling: ["pending", "Cancelling…", "The cancellation is sent, and is not final yet. The payment is still made if it comes first."],
};

/** @type {Partial<Record<Progress, string>>} What a cancellation says in place of the words of a payment. */
const CancellingWords = {
  pending: "The cancellation is sent. The payment is still made if it reaches a block first.",
  in_block: "The cancellation is in a block, which is not final yet.",
  underpaid: "The cancellation is sent, and waits for a block.",
  held: "The node holds the payment, so it will probably be made. If it has waited for a minute, this page tries to replace it with a "
    + "cancellation, for about twice its fee.",
  sealed: "The payment is in a block, so it will probably be made. It can be cancelled only if that block is undone.",
};

/**
 * @param {Progress} progress
 * @param {object} task
 * @param {boolean} [task.signs] Otherwise the page only follows what the nodes have, as after a reload.
 * @param {boolean} [task.cancels]
 * @param {boolean} [task.isCancelling] Whether the payer has asked for a cancellation on an earlier screen.
 * @param {boolean} [task.closes] Whether the cancellation closes the name of a table.
 * @returns {{ tone: Tone, headline: string, words: string, mayCancel: boolean }}
 */
export function describeProgress(progress, { signs, cancels, isCancelling, closes }) {
  const [tone, headline, words] = Steps[progress];
  if (closes) return { tone, headline: "Closing…", words: "The name is closed when that is final.", mayCancel: false };
  if (cancels) return { tone, headline: "Cancelling…", words: CancellingWords[progress] ?? words, mayCancel: false };
  if (isCancelling && progress !== "cancelling" && progress !== "sending")
    return { tone: "unsure", headline: "Not cancelled yet", words: NotCancelled, mayCancel: true };
  return { tone, headline: signs || progress !== "sending" ? headline : "Checking…", words, mayCancel: progress !== "cancelling" };
}
