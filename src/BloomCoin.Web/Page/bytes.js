// Converts between bytes and text. The methods of Uint8Array for this are newer than Ed25519: Safari has them since 18.2.

/** @param {Uint8Array} bytes */
export const toHex = bytes => Array.from(bytes, byte => byte.toString(16).padStart(2, "0")).join("");

/** @param {string} digits */
export const fromHex = digits => Uint8Array.from(digits.match(/../g) ?? [], pair => parseInt(pair, 16));

/**
 * Reads base64 or base64url. Line breaks and missing padding do not matter.
 * @param {string} text
 */
export const fromBase64 = text => Uint8Array.from(atob(text.replaceAll("-", "+").replaceAll("_", "/")), letter => letter.charCodeAt(0));
