// Decides what the wallet and the till say of their key, and whether it can be replaced. Knows nothing of the page or the node.
import { quote } from "./payment.js";
import { findKeyFault, writeRecord } from "./signers.js";

/**
 * @typedef {import("./signers.js").Key & { publicKey: string }} Key
 * @typedef {import("./signers.js").Signers} Signers
 *
 * @typedef {object} Network The answer of GET /network.
 * @property {{ height: number, keys: string[] }} [sealers]
 * @property {{ height: number, keys: string[] }[]} changes
 * @property {string[]} [members]
 */

/** @type {(key: Pick<Key, "address">, signers?: Signers) => string[]} */
const keysOf = ({ address }, signers) => signers?.keys ?? [address];

/** @type {(key: Key, signers?: Signers) => boolean} */
export const isSigner = (key, signers) => keysOf(key, signers).includes(key.publicKey);

/** @type {(key: Key, signers?: Signers) => string[]} */
export const otherSigners = (key, signers) => keysOf(key, signers).filter(one => one !== key.publicKey);

/**
 * Returns the warning at the top of the wallet; undefined if the key can pay, and no change of it is begun.
 * @param {Key} key
 * @param {Signers | undefined} signers
 * @param {string} [next] The public key that this browser has begun to put in its place.
 */
export function warnOfKey(key, signers, next) {
  if (next && (isSigner(key, signers) || isSigner({ ...key, publicKey: next }, signers)))
    return "The replacement of this key is not final yet. Keep the files of both keys.";
  const fault = findKeyFault(key, signers);
  return fault && signers && !isSigner(key, signers) ? `${fault} Remove it from this browser, and open the file of a present key.` : fault;
}

/**
 * Returns the order that leaves an address only one key. Any other signer could be a thief's.
 * @param {string} address
 * @param {string} publicKey
 */
export function changeTo(address, publicKey) {
  const payees = [{ address, amount: 1 }];
  return { payees, outputs: [...payees, ...writeRecord({ threshold: 1, keys: [publicKey] })] };
}

/**
 * Returns why a key cannot be replaced now; undefined if it can.
 * @param {Key} key
 * @param {import("./claims.js").Funds} funds
 * @param {Network} network
 */
export function findRekeyFault(key, funds, { sealers, changes, members = [] }) {
  const lists = [...sealers ? [sealers] : [], ...changes];
  const isSealer = lists.some(({ keys }, at) => keys.includes(key.publicKey) && (lists[at + 1]?.height ?? Infinity) > funds.height + 1);
  if (isSealer || members.includes(key.publicKey)) {
    return `This key is a ${isSealer ? "sealer" : "member"} of the network, and would stay one. Only an amendment replaces it there: `
      + "see bloom network propose. To save its coins, pay them all to the address of a new key.";
  }

  const cost = quote(changeTo(key.address, key.publicKey), funds, key.address);
  return findKeyFault(key, funds.signers)
    ?? (cost.isShort ? `${cost.fault} To replace the key, the address needs a coin. Or make a new key, with a new address.` : cost.fault);
}
