// Builds and signs payments as the bloom command does (spec/chain 4).
import { get } from "./api.js";
import { bloom } from "./values.js";

const FixedLength = 16, InputLength = 100, OutputLength = 40, SignatureLength = 64;
const MaxLength = 100_000;

const FeeRate = 1;   // units per byte

const feeFor = (inputs, outputs) => FeeRate * (FixedLength + inputs * InputLength + outputs * OutputLength);

const sumOf = outputs => outputs.reduce((sum, output) => sum + output.amount, 0);

// The number of inputs for which a payment with some outputs and change has room.
const mostInputs = outputs => Math.floor((MaxLength - FixedLength - (outputs.length + 1) * OutputLength) / InputLength);

// Returns a payment with some outputs and change, or undefined if the coins do not suffice. Spends the change of pending payments only if it needs to.
export const choose = (coins, outputs, from) => chooseFrom(coins.filter(coin => !coin.pending), outputs, from) ?? chooseFrom(coins, outputs, from);

// Chooses the largest coins first, which needs the fewest inputs.
function chooseFrom(coins, paid, from) {
  const largestFirst = coins.toSorted((a, b) => b.amount - a.amount || compare(a.txid, b.txid) || a.index - b.index).slice(0, mostInputs(paid)), inputs = [], amount = sumOf(paid);
  let sum = 0;
  for (const coin of largestFirst) {
    if (coin.amount <= FeeRate * InputLength) break;   // to spend it would cost more than it is worth
    inputs.push(coin);
    sum += coin.amount;
    if (sum < amount + feeFor(inputs.length, paid.length)) continue;

    // What an output for the change would cost more than it is worth goes to the miner.
    const change = Math.max(0, sum - amount - feeFor(inputs.length, paid.length + 1)), outputs = change > 0 ? [...paid, { amount: change, address: from }] : paid;

    // The random version makes each payment a transaction of its own, also if two have the same inputs and outputs.
    return { version: crypto.getRandomValues(new Uint32Array(1))[0], inputs, outputs, fee: sum - amount - change };
  }

  return undefined;
}

const compare = (a, b) => a < b ? -1 : a > b ? 1 : 0;

// Returns the signed transaction as hexadecimal digits. All inputs belong to the key, and so have the same signature.
export async function sign(payment, key) {
  return write(payment, await key.sign(write(payment, []))).toHex();
}

// Writes a transaction, or its signed bytes if the signature is empty.
function write({ version, inputs, outputs }, signature) {
  const bytes = new Uint8Array(FixedLength + inputs.length * (InputLength - SignatureLength + signature.length) + outputs.length * OutputLength);
  const view = new DataView(bytes.buffer);
  let at = 0;
  const u32 = value => { view.setUint32(at, value, true); at += 4; };
  const raw = value => { bytes.set(value, at); at += value.length; };
  u32(version);
  u32(inputs.length);
  for (const { txid, index } of inputs) {
    raw(Uint8Array.fromHex(txid));
    u32(index);
    raw(signature);
  }

  u32(outputs.length);
  for (const { amount, address } of outputs) {
    view.setBigUint64(at, BigInt(amount), true);
    at += 8;
    raw(Uint8Array.fromHex(address));
  }

  u32(0);   // locktime
  return bytes;
}

// Returns a signed payment with some outputs as hexadecimal digits. Throws an error that says what is missing.
export async function pay(key, paid) {
  if (mostInputs(paid) < 1) throw new Error("These are too many for one payment. Pay in parts, or with the command bloom pay --file.");
  const { available, immature, waiting, outputs } = await get(`addresses/${key.address}/available`);
  const coins = outputs.map(({ output, ...coin }) => ({ txid: output.split(":")[0], index: Number(output.split(":")[1]), ...coin }));
  const payment = choose(coins, paid, key.address), amount = sumOf(paid);
  if (payment) return sign(payment, key);
  throw new Error([
    coins.length >= mostInputs(paid) && available > amount
      ? `The coins are too small for one payment of ${bloom(amount)}. Pay in parts.`
      : `${bloom(available)} can be spent now, which is not enough for ${bloom(amount)} and the fee.`,
    immature > 0 && `${bloom(immature)} are new rewards, which can be spent after 7 blocks.`,
    waiting > 0 && `${bloom(waiting)} can be spent after the next block.`,
  ].filter(Boolean).join(" "));
}
