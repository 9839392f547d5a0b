// Builds and signs payments as the bloom command does (spec/chain 4).
import { getCurrent, post } from "./api.js";
import { fromHex, toHex } from "./bytes.js";
import { LongestLag } from "./journal.js";
import { lacksInput } from "./order.js";
import { price, UnitsPerBloom } from "./values.js";

const FixedLength = 16, InputLength = 100, OutputLength = 40, SignatureLength = 64;
const MaxLength = 100_000, MaxAmount = 21_000_000n * BigInt(UnitsPerBloom);

// The most coins that the node lists, which is what a payment with one payee can spend.
const MaxListed = 999;

// How long to join coins, or to wait for a block that frees some, before a payment is given up, in milliseconds.
const MaxWait = 60_000;

// The attempts that may end later than that. A node that hangs can use up the time in one attempt.
const LateAttempts = 3;

// The fee rate of a network that names none, in units a byte.
const DefaultRate = 1;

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
function sweep(inputs, [{ address }, ...texts], rate) {
  const sum = sumOf(inputs), parts = Number((sum + MaxAmount - 1n) / MaxAmount);
  const amount = sum - feeFor(rate, inputs.length, parts * (1 + texts.length));
  if (amount <= 0) return undefined;
  const share = amount / BigInt(parts);
  return transaction(inputs, Array.from({ length: parts }, (_, part) =>
    [{ address, amount: share + (part < amount % BigInt(parts) ? 1n : 0n) }, ...texts]).flat(), amount);
}

// Returns the payment of an order or, if it needs more coins than fit, a transaction that joins them first.
function plan({ outputs: paid, isAll }, { outputs, available, fee_rate: rate = DefaultRate }, from, required = []) {
  const coins = usable(outputs.map(coinOf), rate);
  const unlisted = coins.length >= MaxListed ? BigInt(available) - sumOf(coins) : 0n;
  const isTooMany = coins.length > mostInputs(paid) || unlisted > 0;
  const payment = !isAll ? choose(coins, paid, from, rate, required.map(coinOf)) : isTooMany ? undefined : sweep(coins, paid, rate);
  const mayJoin = !payment && isTooMany && coins.length > 1 && (isAll || sumOf(coins) + unlisted > sumOf(paid));
  // With room for several outputs.
  return { payment, join: mayJoin ? sweep(coins.slice(0, MaxListed - 4), [{ address: from }], rate) : undefined };
}

// Returns what an order costs with the funds of GET /addresses/{address}/available, or why it cannot be paid. While coins must be joined
// or wait for a block, the fee is not known.
export function quote(order, funds, from, required) {
  const { available, immature, waiting } = funds, amount = order.isAll ? BigInt(available) + BigInt(waiting) : sumOf(order.outputs);
  if (funds.mayPay === false) return { amount, fee: 0n, fault: "Your token for this node has no right to pay." };
  if (order.isAll && waiting > 0) return { amount, fee: 0n };
  if (mostInputs(order.outputs) < 1)
    return { amount, fee: 0n, fault: "These are too many for one payment. Pay in parts, or with the command bloom pay --file." };
  const { payment, join } = plan(order, funds, from, required);
  if (payment || join) return { amount: payment?.amount ?? amount, fee: payment?.fee ?? 0n, mustJoin: !payment };
  const fault = [
    order.isAll
      ? "There is nothing to pay with."
      : `You have ${price(available)}, which is not enough for ${price(amount)}${available >= amount ? " and the fee" : ""}.`,
    immature > 0 && `${price(immature)} are new rewards, which can be spent after 7 blocks.`,
    waiting > 0 && `${price(waiting)} can be spent after the next block.`,
  ];
  return { amount, fee: 0n, isShort: true, fault: fault.filter(Boolean).join(" ") };
}

// Returns an order of one payee with the highest amount that leaves the fee, if only the fee is missing.
export function lessTheFee(order, funds, from) {
  const { payment } = plan({ ...order, isAll: true }, funds, from), [first, ...texts] = order.outputs;
  if (!payment || funds.available < first.amount) return undefined;
  const amount = Number(payment.amount);
  return { ...order, payees: [{ ...order.payees[0], amount }], outputs: [{ ...first, amount }, ...texts] };
}

// Returns the funds of an address. A node may be behind, so a list is read again if it is too short for the order, or otherwise suspect.
// Nothing shows that a list has all coins.
export const readFunds = (address, order, required, isSuspect = () => false) => getCurrent(`addresses/${address}/available`,
  funds => !order.isAll && !quote(order, funds, address, required).isShort && !isSuspect(funds));

// Signs an order with the coins that are available now, and those that its conditions require. Joins small ones first, which needs no care:
// that pays nobody else. Spends no coin of the key's recent transactions, and avoids a list that has all coins of a lost one. Throws an
// error that says what is missing.
export async function signOrder(key, order, pause, readConditions, recent = [], lost = []) {
  const isEarly = failure => ["Conflict", "NotRelayed"].includes(failure.outcome) || lacksInput(failure);
  const isRefused = failure => failure?.status < 500 && failure.status !== 429 && !isEarly(failure);
  const isOutdated = ({ outputs }) =>
    lost.some(({ hex }) => spentBy(fromHex(hex)).every(coin => outputs.some(({ output }) => output === coin)));
  let own = recent;
  for (let late = 0, end = Date.now() + MaxWait; late < LateAttempts; late += Date.now() > end ? 1 : 0) {
    const { required, fault } = await readConditions();
    if (fault) throw new Error(fault);

    // A node lacks a transaction if it offers one of its coins.
    const lackedIn = funds => {
      const { payment, join } = plan(order, funds, key.address, required), chosen = new Set((payment ?? join)?.inputs.map(nameOf));
      return own.find(({ hex }) => spentBy(fromHex(hex)).some(coin => chosen.has(coin)));
    };
    const lists = await readFunds(key.address, order, required, funds => isOutdated(funds) || lackedIn(funds));
    const funds = lists.find(list => !isOutdated(list)) ?? lists[0], lacked = lackedIn(funds);
    const { payment, join } = plan(order, funds, key.address, required);
    const mustWait = !required || (funds.waiting > 0 && (order.isAll || !payment));
    if (!funds.mayPay || (!payment && !join && !mustWait)) throw new Error(quote(order, funds, key.address, required).fault);
    if (lacked) {
      // One that is refused for good, or for longer than a node lags, must not keep its other coins from later orders.
      const failure = await post("transactions", { hex: lacked.hex }).then(() => undefined, failure => failure);
      const isOld = Math.abs(Date.now() - lacked.signedAt) > LongestLag;
      if (failure?.status === 422 && (isOld || !isEarly(failure))) {
        own = own.filter(one => one !== lacked);
        late = 0;
        continue;
      }
    } else if (payment && !mustWait) {
      if (isOutdated(funds)) await pause();   // it is probably lost too
      return complete(payment, key);
    } else if (join) {
      const hex = await sign(join, key), failure = await post("transactions", { hex }).then(() => undefined, failure => failure);
      if (isRefused(failure) && !failure.rival) throw failure;
      if (!failure) {
        own = [...own, { hex, signedAt: Date.now() }];
        continue;
      }
    }

    await pause();
  }

  throw new Error("Nothing was sent: your coins have waited a minute for the next block.");
}

// Signs an order again with the coins of a transaction whose fee is too low, and more if it needs them. Returns undefined if the network
// asks for no more than that fee, or for more than the agreed rate, or if the coins are not there.
export async function raiseFee(key, order, cheap, agreedRate = Infinity) {
  const bytes = fromHex(cheap.hex), isDearer = ({ fee_rate: rate = DefaultRate }) => cheap.fee < BigInt(rate) * BigInt(bytes.length);
  const [funds] = await getCurrent(`addresses/${key.address}/available`, isDearer), { outputs, fee_rate: rate = DefaultRate } = funds;
  const spent = new Set(spentBy(bytes)), coins = outputs.map(coinOf), same = coins.filter(coin => spent.has(nameOf(coin)));
  if (same.length < spent.size || !isDearer(funds) || rate > agreedRate) return undefined;
  const payment = order.isAll ? sweep(same, order.outputs, rate) : choose(coins, order.outputs, key.address, rate, same);
  return payment && complete(payment, key);
}

// Returns the signed transaction as hexadecimal digits. All inputs belong to the key, and so have the same signature.
export async function sign(payment, key) {
  return toHex(write(payment, await key.sign(write(payment, []))));
}

// Returns the txid of a signed transaction, which does not cover its signatures.
export async function txidOf(bytes) {
  const end = 8 + new DataView(bytes.buffer).getUint32(4, true) * InputLength;
  const signed = bytes.filter((_, at) => at < 8 || at >= end || (at - 8) % InputLength < InputLength - SignatureLength);
  return toHex(new Uint8Array(await crypto.subtle.digest("SHA-256", await crypto.subtle.digest("SHA-256", signed))));
}

async function complete(payment, key) {
  const hex = await sign(payment, key);
  return { hex, txid: await txidOf(fromHex(hex)), amount: payment.amount, fee: payment.fee };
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
