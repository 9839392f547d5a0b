// Ed25519 keys (RFC 8032) in the browser. A key is kept in localStorage as the text of a key file, which the bloom command reads too. An encrypted one stays
// encrypted there: it has an address, and unlock(password) returns the key that signs.
import { fromBase64, fromHex, toHex } from "./bytes.js";
import { decrypt } from "./pkcs8.js";

const Stored = "bloomcoin.key", SeedLength = 32;

// The bytes before the seed in PKCS #8 (RFC 8410).
const Pkcs8 = [0x30, 0x2e, 0x02, 0x01, 0x00, 0x30, 0x05, 0x06, 0x03, 0x2b, 0x65, 0x70, 0x04, 0x22, 0x04, 0x20];

// Returns why this page cannot have keys, or undefined. Browsers allow keys only on pages that nobody can change on the way to them.
export async function obstacle() {
  if (!window.isSecureContext) return "Your browser allows keys only on pages of this machine and on pages with HTTPS. Open this page as http://localhost or over HTTPS.";
  try {
    await newKey();
    return undefined;
  } catch {
    return "Your browser does not know Ed25519 keys yet. Update it to use the wallet.";
  }
}

// A key signs for its own address, unless it is given another one.
export const newKey = address => fromSeed(crypto.getRandomValues(new Uint8Array(SeedLength)), address);

// Everybody has the devnet's only sealer key, which owns all its rewards (spec/networks 1.4).
export const devnetKey = async () => fromSeed(new Uint8Array(await crypto.subtle.digest("SHA-256", new TextEncoder().encode("BloomCoin devnet"))));

export const fromSeed = (seed, address) => fromPkcs8(new Uint8Array([...Pkcs8, ...seed]), address);

async function fromPkcs8(bytes, named) {
  const key = await crypto.subtle.importKey("pkcs8", bytes, "Ed25519", true, ["sign"]).catch(() => {
    throw new Error("This is not an Ed25519 key.");   // the browser's own error has no message
  });
  const { x, d } = await crypto.subtle.exportKey("jwk", key), [publicKey, seed] = [x, d].map(part => toHex(fromBase64(part)));
  const address = named ?? publicKey, keyLine = address === publicKey ? "" : `key ${publicKey}\n`;
  return {
    address,
    publicKey,
    file: `# BloomCoin key: anyone who has the seed can spend what the address owns\naddress ${address}\n${keyLine}seed ${seed}\n`,
    sign: async bytes => new Uint8Array(await crypto.subtle.sign("Ed25519", key, bytes)),
  };
}

// Returns the text of a file, which an editor may have saved in UTF-16.
export async function textOf(file) {
  const bytes = new Uint8Array(await file.arrayBuffer()), mark = (bytes[0] << 8) | bytes[1];
  return new TextDecoder(mark === 0xfffe ? "utf-16le" : mark === 0xfeff ? "utf-16be" : "utf-8").decode(bytes);
}

const lineOf = (text, name) => {
  const lines = [...text.matchAll(new RegExp(`^[ \\t]*${name}[ \\t]+([0-9a-fA-F]{64})[ \\t]*(?:#.*)?$`, "gm"))];
  return lines.length === 1 ? lines[0][1].toLowerCase() : undefined;
};

// Returns whether the text of a key file needs a password.
export const isEncrypted = text => text.includes("BEGIN ENCRYPTED PRIVATE KEY");

// Reads the text of a key file, also one that openssl has made. Throws an error that says what is wrong with it.
export async function fromFile(text, password) {
  const { address, publicKey } = namesIn(text), pem = /-----BEGIN (ENCRYPTED )?PRIVATE KEY-----([^-]+)-----END/.exec(text);
  if (/^[ \t]*key\b/m.test(text) && !(address && lineOf(text, "key")))
    throw new Error('A file with a line "key" needs one such line and one line "address", each with 64 hexadecimal digits.');
  const open = bytes => fromPkcs8(bytes, address);
  if (pem) {
    const bytes = fromBase64(pem[2]), key = await (pem[1] ? decrypt(bytes, password, open) : open(bytes));
    if (address && key.publicKey !== publicKey) throw new Error("The key in this file does not belong to its address.");
    return pem[1] ? locked(address ? text : `address ${key.address}\n${text}`) : key;
  }

  const seed = lineOf(text, "seed"), missing = !seed ? "seed" : !address ? "address" : undefined;
  if (missing) throw new Error(`This is not a key file: it has no line "${missing}" with 64 hexadecimal digits.`);
  const key = await fromSeed(fromHex(seed), address);
  if (key.publicKey !== publicKey) throw new Error("The seed in this file does not belong to its address.");
  return key;
}

// Returns the address for which the key of a file signs, and its public key.
const namesIn = text => ({ address: lineOf(text, "address"), publicKey: lineOf(text, "key") ?? lineOf(text, "address") });

const locked = file => ({
  ...namesIn(file),
  file,
  unlock: password =>
    decrypt(fromBase64(/KEY-----([^-]+)-----END/.exec(file)[1]), password, bytes => fromPkcs8(bytes, lineOf(file, "address"))),
});

// Another tab may have stored another key since this one was drawn. That key may be the only way to its coins, so it stays.
function hasOtherKey(key) {
  const { address = key.address, publicKey = key.publicKey } = namesIn(localStorage.getItem(Stored) ?? "");
  return address !== key.address || publicKey !== key.publicKey;
}

// Returns false if the browser has another key.
export function save(key) {
  if (hasOtherKey(key)) return false;
  localStorage.setItem(Stored, key.file);
  return true;
}

// Puts the text of a key file in the place of a key.
export const replaceStored = (key, file) => save({ ...key, file });

export function forget(key) {
  if (!hasOtherKey(key)) localStorage.removeItem(Stored);
}

// Loads the page again when another tab has replaced or removed the key, so that no tab goes on with the old one.
export const followKey = () => addEventListener("storage", ({ key }) => (key ?? Stored) === Stored && location.reload());

export async function load() {
  const text = localStorage.getItem(Stored);
  return text === null ? undefined : isEncrypted(text) ? locked(text) : fromFile(text);
}
