// Builds and signs payments as the bloom command does (spec/chain 4).
import { fromHex, toHex } from "./bytes.js";
import { withAmount } from "./marks.js";
import { label } from "./signers.js";
import { price, UnitsPerBloom } from "./values.js";

const FixedLength = 16, InputLength = 100, OutputLength = 40, SignatureLength = 64;
const MaxLength = 100_000, MaxAmount = 21_000_000n * BigInt(UnitsPerBloom);

// The most coins that the node lists, which is what a payment with one payee can spend.
const MaxListed = 999;

// The fee rate of a network that names none, in units a byte.
const DefaultRate = 1;

const ForgetsIds = "This network does not remember ids, so it could make a payment twice. Its sealers must run "
  + "bloom network propose --signers, or bloom network change FILE --signers if the network has no votes.";

const feeFor = (rate, inputs, outputs) => BigInt(rate) * BigInt(FixedLength + inputs * InputLength + outputs * OutputLength);

const sumOf = outputs => outputs.reduce((sum, output) => sum + BigInt(output.amount), 0n);

// The number of inputs for which a payment with some outputs and change has room.
const mostInputs = outputs => Math.floor((MaxLength - FixedLength - (outputs.length + 1) * OutputLength) / InputLength);

const compare = (a, b) => a < b ? -1 : a > b ? 1 : 0;

// Returns the coins that are worth more than it costs to spend them, largest first, which needs the fewest inputs.
const usable = (coins, rate) => coins.filter(coin => coin.amount > rate * InputLength)
  .sort((a, b) => b.amount - a.amount || compare(a.txid, b.txid) || a.index - b.index);

// The random version makes each payment a transaction of its own, also if two have the same inputs and outputs.
const transaction = (inputs, outputs, amount) =>
  ({ version: crypto.getRandomValues(new Uint32Array(1))[0], inputs, outputs, amount, fee: BigInt(sumOf(inputs) - sumOf(outputs)) });

const nameOf = ({ txid, index }) => `${txid}:${index}`;

const coinOf = ({ output, ...coin }) => ({ txid: output.split(":")[0], index: Number(output.split(":")[1]), ...coin });

// Returns a payment with some outputs and change, or undefined if the coins do not suffice. Spends the required coins in any case, and the
// change of pending payments only if it needs to.
export function choose(coins, outputs, from, rate = DefaultRate, required = []) {
  const names = new Set(required.map(nameOf)), others = usable(coins, rate).filter(coin => !names.has(nameOf(coin)));
  const chooseWith = more => chooseFrom([...required, ...more], required.length, outputs, from, rate);
  return chooseWith(others.filter(coin => !coin.pending)) ?? chooseWith(others);
}

function chooseFrom(coins, least, paid, from, rate) {
  const inputs = [], amount = sumOf(paid);
  let sum = 0n;
  for (const coin of coins.slice(0, mostInputs(paid))) {
    inputs.push(coin);
    sum += BigInt(coin.amount);
    if (inputs.length < least || sum < amount + feeFor(rate, inputs.length, paid.length)) continue;

    // What an output for the change would cost more than it is worth goes to the miner.
    const change = sum - amount - feeFor(rate, inputs.length, paid.length + 1);
    return transaction(inputs, change > 0 ? [...paid, { amount: change, address: from }] : paid, amount);
  }

  return undefined;
}

// Returns a payment of all inputs to the address of the first output; the others hold its reference. No output may exceed 21 million coins.
function sweep(inputs, [{ address }, ...texts], rate, marks = []) {
  const sum = sumOf(inputs), parts = Number((sum + MaxAmount - 1n) / MaxAmount);
  const amount = sum - feeFor(rate, inputs.length, marks.length + parts * (1 + texts.length));
  if (amount <= 0) return undefined;
  const share = amount / BigInt(parts);
  return transaction(inputs, [...marks, ...Array.from({ length: parts }, (_, part) =>
    [{ address, amount: share + (part < amount % BigInt(parts) ? 1n : 0n) }, ...texts]).flat()], amount);
}

// Returns a transaction that returns some coins to their key, if the funds list any of them.
export const sweepOf = (names, { outputs, fee_rate: rate }, address) =>
  sweep(outputs.filter(({ output }) => names.includes(output)).map(coinOf), [{ address }], rate);

// Returns whether the network could pay an id twice. No order is signed then.
export const forgetsIds = funds => Boolean(funds.must_wait || funds.must_spend);

// Returns the marked payment of an order or, if it needs more coins than fit, a transaction that joins them first.
function plan({ outputs: own, isAll }, { outputs, available, fee_rate: rate = DefaultRate }, from, mark) {
  const coins = usable(outputs.map(coinOf), rate), marks = [{ address: mark, amount: 0 }], paid = [...marks, ...own];
  const unlisted = coins.length >= MaxListed ? BigInt(available) - sumOf(coins) : 0n;
  const isTooMany = coins.length > mostInputs(paid) || unlisted > 0;
  const payment = !isAll ? choose(coins, paid, from, rate) : isTooMany ? undefined : sweep(coins, own, rate, marks);
  const mayJoin = !payment && isTooMany && coins.length > 1 && (isAll || sumOf(coins) + unlisted > sumOf(paid));
  // With room for several outputs.
  return { payment, join: mayJoin ? sweep(coins.slice(0, MaxListed - 4), [{ address: from }], rate) : undefined };
}

// Returns what an order costs with the funds of GET /addresses/{address}/available, with the transaction to sign, or why it cannot be paid.
// While coins must be joined or wait for a block, the fee is not known.
export function quote(order, funds, from, mark = "") {
  const { available, immature, waiting } = funds, amount = order.isAll ? BigInt(available) + BigInt(waiting) : sumOf(order.outputs);
  if (funds.mayPay === false) return { amount, fee: 0n, fault: "Your token for this node has no right to pay." };
  if (forgetsIds(funds)) return { amount, fee: 0n, fault: ForgetsIds };
  if (order.isAll && waiting > 0) return { amount, fee: 0n };
  if (mostInputs(order.outputs) < 2)
    return { amount, fee: 0n, fault: "These are too many for one payment. Pay in parts, or with the command bloom pay --file." };
  const { payment, join } = plan(order, funds, from, mark);
  if (payment || join) return { amount: payment?.amount ?? amount, fee: payment?.fee ?? 0n, payment, join };
  if (waiting > 0 && BigInt(available) + BigInt(waiting) >= amount) return { amount, fee: 0n };

  // A cancellation and a change of signers pay only the address itself.
  const needed = order.isAll || (amount === 1n && order.outputs[0].address === from)
    ? "the fee" : `${price(amount)}${available >= amount ? " and the fee" : ""}`;
  const fault = [
    `You have ${price(available)}, which is not enough for ${needed}.`,
    immature > 0 && `${price(immature)} are new rewards, which can be spent after 7 blocks.`,
    waiting > 0 && `${price(waiting)} can be spent after the next block.`,
  ];
  return { amount, fee: 0n, isShort: true, fault: fault.filter(Boolean).join(" ") };
}

// Returns a marked payment with at least some fee, in place of a pending one. It spends that one's coins again, and no pending coin beside
// them, because that could be the other's change.
export function replacementOf({ inputs }, least, order, { outputs, fee_rate: rate }, from, mark) {
  const required = inputs.filter(input => input.address === from).map(({ output, amount }) => coinOf({ output, amount }));
  if (required.length === 0) return undefined;
  const paid = [{ address: mark, amount: 0 }, ...order.outputs], shortest = Number(feeFor(1, required.length, paid.length));
  return choose(outputs.filter(coin => !coin.pending).map(coinOf), paid, from, Math.max(rate, Math.ceil(least / shortest)), required);
}

// Returns an order of one payee with the highest amount that leaves the fee, if only fees are missing: its own, and some that were paid.
export function lessTheFee(order, funds, from, paidFees) {
  const { payment } = plan({ ...order, isAll: true }, funds, from, "");
  return payment && funds.available >= order.outputs[0].amount - paidFees ? withAmount(order, Number(payment.amount)) : undefined;
}

// Returns the signed transaction as hexadecimal digits, and its txid. All inputs belong to one address, and so have the same signature.
export async function sign(payment, key, signers) {
  const unsigned = write(payment, []), hash = bytes => crypto.subtle.digest("SHA-256", bytes);
  const signature = label(await key.sign(unsigned), key, signers);
  return { hex: toHex(write(payment, signature)), txid: toHex(new Uint8Array(await hash(await hash(unsigned)))) };
}

// Returns the outputs that a signed transaction spends, as txid:index.
export function spentBy(bytes) {
  const view = new DataView(bytes.buffer);
  return Array.from({ length: view.getUint32(4, true) }, (_, input) => 8 + input * InputLength)
    .map(at => nameOf({ txid: toHex(bytes.subarray(at, at + 32)), index: view.getUint32(at + 32, true) }));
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
    raw(fromHex(txid));
    u32(index);
    raw(signature);
  }

  u32(outputs.length);
  for (const { amount, address } of outputs) {
    view.setBigUint64(at, BigInt(amount), true);
    at += 8;
    raw(fromHex(address));
  }

  u32(0);   // locktime
  return bytes;
}
