// Decrypts a private key that openssl or the bloom command has encrypted with a password: PBES2 with PBKDF2 and AES (RFC 8018).
import { toHex } from "./bytes.js";

const hashes = { "2a864886f70d0207": "SHA-1", "2a864886f70d0209": "SHA-256", "2a864886f70d020a": "SHA-384", "2a864886f70d020b": "SHA-512" };
const lengths = { "608648016503040102": 128, "60864801650304012a": 256 };
const Pbkdf2 = "2a864886f70d01050c", Sequence = 0x30;

// Returns the elements in DER, each with its tag and content.
function elementsOf(bytes) {
  const elements = [];
  for (let at = 0; at < bytes.length;) {
    const tag = bytes[at++];
    let length = bytes[at++];
    if (length >= 0x80) {
      const end = at + length - 0x80;
      for (length = 0; at < end; at++) length = length * 256 + bytes[at];
    }

    elements.push({ tag, content: bytes.subarray(at, at += length) });
  }

  return elements;
}

const partsOf = element => elementsOf(element.content);

// Returns how a key is encrypted, or undefined if it is not in a form that browsers know.
function read(bytes) {
  const [scheme, data] = partsOf(elementsOf(bytes)[0]), [derivation, cipher] = partsOf(partsOf(scheme)[1]);
  const [name, settings] = partsOf(derivation), [salt, iterations, ...more] = partsOf(settings), [kind, iv] = partsOf(cipher);
  const random = more.find(element => element.tag === Sequence);
  const hash = hashes[random ? toHex(partsOf(random)[0].content) : "2a864886f70d0207"];
  const length = lengths[toHex(kind.content)];
  if (toHex(name.content) !== Pbkdf2 || !hash || !length) return undefined;
  return { data: data.content, salt: salt.content, iterations: parseInt(toHex(iterations.content), 16), hash, length, iv: iv.content };
}

// Returns the key that open makes of the decrypted bytes (PKCS #8). Throws an error that says what is wrong.
export async function decrypt(bytes, password, open) {
  let found;
  try {
    found = read(bytes);
  } catch {
    throw new Error("This key file is damaged.");
  }

  if (!found) throw new Error("This key is encrypted in an unusual way. Write it again with openssl pkcs8 -topk8 -iter 600000.");
  const { data, salt, iterations, hash, length, iv } = found;
  // Systems differ in how they type an accent.
  for (const form of new Set([password, password.normalize("NFC"), password.normalize("NFD")])) {
    const secret = await crypto.subtle.importKey("raw", new TextEncoder().encode(form), "PBKDF2", false, ["deriveKey"]);
    const key =
      await crypto.subtle.deriveKey({ name: "PBKDF2", salt, iterations, hash }, secret, { name: "AES-CBC", length }, false, ["decrypt"]);

    // One wrong password in 256 gives bytes that end like a key.
    const opened = await crypto.subtle.decrypt({ name: "AES-CBC", iv }, key, data)
      .then(plain => open(new Uint8Array(plain))).catch(() => undefined);
    if (opened) return opened;
  }

  throw new Error("The password is wrong.");
}
