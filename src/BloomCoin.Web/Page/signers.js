// The keys that sign for an address, and the record that changes them (spec/chain 4.6, 4.7).
import { format } from "./addressText.js";
import { toHex } from "./bytes.js";
import { make } from "./dom.js";
import { number, short } from "./values.js";

/**
 * @typedef {{ threshold: number, keys: string[], height?: number }} Signers An address without them has only its own key.
 * @typedef {{ address: string, publicKey?: string }} Key Without a public key, that is the address.
 */

/** The digits with which a record begins. The threshold and the number of keys follow. */
const Tag = `ff${toHex(new TextEncoder().encode("BloomCoin signers"))}`.padEnd(60, "0");

/** The position of a record among the outputs. */
export const RecordAt = 2;

/** @param {Signers} signers Returns the outputs of a record. */
export const writeRecord = ({ threshold, keys }) =>
  [Tag + toHex(Uint8Array.of(threshold, keys.length)), ...keys.toSorted()].map(address => ({ address, amount: 0 }));

/**
 * @param {{ address: string, amount: number }[]} outputs Those of a marked transaction.
 * @returns {Signers | undefined}
 */
export function readRecord(outputs) {
  const [head, ...rest] = outputs.slice(RecordAt);
  if (head?.amount !== 0 || !head.address.startsWith(Tag)) return undefined;
  const [threshold, count] = [60, 62].map(at => parseInt(head.address.slice(at, at + 2), 16));
  const keys = rest.slice(0, count).filter(output => output.amount === 0).map(output => output.address);
  return keys.length === count ? { threshold, keys } : undefined;
}

/**
 * Writes into a signature which of the signers has made it.
 * @param {Uint8Array} signature
 * @param {Key} key
 * @param {Signers} [signers]
 */
export function label(signature, { address, publicKey = address }, signers) {
  if (signers?.keys.includes(publicKey) && publicKey !== address) signature[63] |= 0x80 | signers.keys.indexOf(publicKey) << 4;
  return signature;
}

/**
 * Returns why a key cannot pay alone for its address; undefined if it can.
 * @param {Key} key
 * @param {Signers} [signers]
 */
export function findKeyFault({ address, publicKey = address }, signers) {
  if (!signers) return publicKey === address ? undefined : "This key does not sign for its address, which still has its first key.";
  if (!signers.keys.includes(publicKey)) {
    return `This key does not sign for its address: the signers were changed in block ${number(signers.height ?? 0)}. `
      + "So it can neither pay nor cancel.";
  }

  return signers.threshold === 1 ? undefined
    : `This address needs the signatures of ${describeSigners(signers)}, and this page has one. `
      + "Write the order into a file with bloom pay ADDRESS --draft FILE, and pass that on for bloom sign and bloom submit.";
}

/** @param {Signers} signers */
export const describeSigners = ({ threshold, keys }) => keys.length === 1 ? "one key" : `${threshold} of ${keys.length} keys`;

/** @param {Pick<Signers, "keys">} signers A key is no link, because paying it would not pay the address. */
export const listKeys = ({ keys }, isWhole = false) => make("ul", { className: "plain keys", "aria-label": "Keys" },
  keys.map(format).map(key => make("li", { className: isWhole ? "hash whole" : "hash", title: key }, isWhole ? key : short(key))));
