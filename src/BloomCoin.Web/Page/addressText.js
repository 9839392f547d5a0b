// Addresses as people read them: the letters among the digits are upper or lower case by the SHA-256 of the address (spec/payments 1). Browsers compute hashes only
// on pages with HTTPS, so this file does it.
const Digits = 64, primes = [];
for (let number = 2; primes.length < Digits; number++) if (primes.every(prime => number % prime > 0)) primes.push(number);

const fraction = root => (root % 1) * 2 ** 32 | 0;
const start = primes.slice(0, 8).map(prime => fraction(Math.sqrt(prime))), rounds = primes.map(prime => fraction(Math.cbrt(prime)));

const turn = (word, bits) => word >>> bits | word << 32 - bits;

// Returns the digits with letters that carry the check.
export function format(address) {
  const check = hash(address.match(/.{8}/g).map(word => parseInt(word, 16)));
  return address.replace(/[a-f]/g, (letter, at) => parseInt(check[at], 16) >= 8 ? letter.toUpperCase() : letter);
}

// Returns the digits of the SHA-256 (FIPS 180-4) of 8 words, which fill one block together with their length.
function hash(words) {
  const w = [...words, 1 << 31, 0, 0, 0, 0, 0, 0, 256];
  let [a, b, c, d, e, f, g, h] = start;
  for (let i = 0; i < Digits; i++) {
    if (i >= 16) {
      const [x, y] = [w[i - 15], w[i - 2]];
      w[i] = w[i - 16] + (turn(x, 7) ^ turn(x, 18) ^ x >>> 3) + w[i - 7] + (turn(y, 17) ^ turn(y, 19) ^ y >>> 10) | 0;
    }

    const one = h + (turn(e, 6) ^ turn(e, 11) ^ turn(e, 25)) + (e & f ^ ~e & g) + rounds[i] + w[i] | 0;
    const two = (turn(a, 2) ^ turn(a, 13) ^ turn(a, 22)) + (a & b ^ a & c ^ b & c);
    [a, b, c, d, e, f, g, h] = [one + two | 0, a, b, c, d + one | 0, e, f, g];
  }

  return [a, b, c, d, e, f, g, h].map((word, i) => (word + start[i] >>> 0).toString(16).padStart(8, "0")).join("");
}
