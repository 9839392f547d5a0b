// @ts-nocheck
// Runs the modules of the wallet page in browsers whose network, nodes and time are simulated.
// node payingSearch.mjs CASE FIRST_SEED RUNS prints each fault, and then the figures.
import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import process from "node:process";
import { setImmediate } from "node:timers/promises";
import { load, seeded } from "./pageModules.mjs";

const [name, firstSeed, runs] = process.argv.slice(2);
const Genesis = "9".repeat(64), Me = "a".repeat(64), Coin = 1_000_000, Minute = 60_000;
const sha256 = bytes => createHash("sha256").update(bytes).digest();
const hashOf = text => sha256(String(text)).toString("hex");

function parse(hex) {
  const bytes = Buffer.from(hex, "hex"), end = 8 + 100 * bytes.readUInt32LE(4), inputs = [], outputs = [];
  for (let at = 8; at < end; at += 100) inputs.push(bytes.subarray(at, at + 36));
  for (let at = end + 4; at < bytes.length - 4; at += 40)
    outputs.push({ amount: Number(bytes.readBigUInt64LE(at)), address: bytes.toString("hex", at + 8, at + 40) });
  const txid = sha256(sha256(Buffer.concat([bytes.subarray(0, 8), ...inputs, bytes.subarray(end)]))).toString("hex");
  return { txid, bytes, outputs, inputs: inputs.map(one => `${one.toString("hex", 0, 32)}:${one.readUInt32LE(32)}`) };
}

/** Returns the name and the digest in a transaction's first output. All transactions here are of one key. */
const markOf = ({ outputs: [{ amount, address }] }) => amount === 0 ? { name: address.slice(0, 32), digest: address.slice(32) } : {};

const nameOf = (id, part = 0) => hashOf(`bloom order ${part} ${id}`).slice(0, 32);

/** The transactions that one node knows: those of its blocks, and then the pending ones. */
class Ledger {
  txs = new Map();
  spenders = new Map();
  claims = new Map();

  add(tx, height, final) {
    this.txs.set(tx.txid, { ...tx, height, final });
    for (const coin of tx.inputs) this.spenders.set(coin, tx.txid);
    const { name } = markOf(tx);
    if (name && !this.claims.has(name)) this.claims.set(name, this.txs.get(tx.txid));
  }

  outputOf = coin => this.txs.get(coin.slice(0, 64))?.outputs[coin.slice(65)];

  feeOf = tx => sum(tx.inputs.map(this.outputOf)) - sum(tx.outputs);

  rivalsOf = tx => [...tx.inputs.map(coin => this.txs.get(this.spenders.get(coin))), this.claims.get(markOf(tx).name)].filter(Boolean);

  fits = tx => !this.txs.has(tx.txid) && tx.inputs.every(this.outputOf) && this.rivalsOf(tx).length === 0;

  coins = () => [...this.txs.values()].flatMap(({ txid, outputs, height }) => outputs
    .flatMap(({ amount, address }, at) => address === Me && amount > 0 ? [{ output: `${txid}:${at}`, amount, height }] : []));
}

const sum = outputs => outputs.reduce((total, { amount }) => total + amount, 0);
const blockOf = ({ height, final }) => height === undefined ? undefined : { height, confirmations: { final } };
const problem = (status, more) => ({ status, body: { status, detail: "refused", ...more } });

/** Its fault is "cut" (it may seal one block of its own), "full" (it stores nothing), "hung" or "foreign". */
class Node {
  blocks = [];
  pool = [];
  rate = 1;

  get ledger() {
    if (this.cached) return this.cached;
    const ledger = new Ledger();
    this.blocks.forEach((block, height) => block.forEach(tx => ledger.add(tx, height, height <= this.final)));
    this.pool = this.pool.filter(tx => ledger.fits(tx) && (ledger.add(tx), true));
    return this.cached = ledger;
  }

  change(fields) {
    Object.assign(this, fields, { cached: undefined });
  }

  submit(tx) {
    const { ledger } = this, refuse = more => problem(422, { outcome: "Invalid", ...more });
    if (ledger.txs.has(tx.txid)) return { body: { txid: tx.txid } };
    const rivals = ledger.rivalsOf(tx), rival = rivals.map(blockOf).find(Boolean);
    if (rival) return refuse({ rule: 6, rival });
    if (!tx.inputs.every(ledger.outputOf)) return refuse({ rule: 6, cause: "missing_input" });
    const held = ledger.claims.get(markOf(tx).name), replaces = held && rivals.every(one => one === held) && this.mayReplace()
      && ledger.feeOf(tx) > 2 * ledger.feeOf(held) && !tx.inputs.some(coin => coin.startsWith(held.txid));
    if (rivals.length > 0 && !replaces) return refuse({ outcome: "Conflict" });
    if (ledger.feeOf(tx) < this.rate * tx.bytes.length) return refuse({ outcome: "FeeTooLow" });
    if (this.fault === "full") return problem(503);
    this.change({ pool: [...this.pool.filter(one => !replaces || one.txid !== held.txid), tx] });
    return { body: { txid: tx.txid } };
  }

  describe(txid) {
    const { ledger } = this, tx = ledger.txs.get(txid);
    if (!tx) return problem(404);
    const inputs = tx.inputs.map(output => ({ output, ...ledger.outputOf(output) }));
    const outputs = tx.outputs.map(output => ({ ...output, change: output.address === Me }));
    return { body: { transaction: { txid, bytes: tx.bytes.length, inputs, outputs }, block: blockOf(tx) } };
  }

  /** Answers a submission, a look-up of some names, or a question for a transaction. */
  answer(url, body) {
    if (body) return this.submit(parse(JSON.parse(body).hex));
    if (url.includes("transactions/")) return this.describe(url.slice(-64));
    const names = url.split("names=")[1].split(",");
    const { ledger } = this, spenderOf = coin => ledger.txs.get(ledger.spenders.get(coin.output));
    const outputs = ledger.coins().filter(coin => !spenderOf(coin)).map(coin => ({ ...coin, pending: coin.height === undefined }));
    const claims = names.flatMap(name => ledger.claims.get(name) ?? [])
      .map(tx => ({ ...markOf(tx), txid: tx.txid, block: blockOf(tx), fee: blockOf(tx) ? undefined : ledger.feeOf(tx) }));
    const available = sum(outputs), height = this.blocks.length - 1;
    return { body: { height, outputs, available, immature: 0, waiting: 0, fee_rate: this.rate, claims } };
  }
}

class World {
  now = 1e12;
  events = [];
  faults = [];
  orders = [];
  figures = { orders: 0, signed: 0, requests: 0, "not paid": 0, "longest ms": 0 };

  /** The share of requests that meet a fault. */
  trouble = 0;

  /** The share of submissions that a browser or a proxy repeats, so that the page sees only the second answer. */
  repeats = 0;
  rate = 1;

  constructor(seed) {
    this.random = seeded(seed);
  }

  below = count => Math.floor(count * this.random());
  pick = items => items[this.below(items.length)];
  sleep = delay => new Promise(resume => this.after(delay, resume));

  after(delay, run) {
    const event = { at: this.now + delay, run };
    this.events.splice(this.events.findLastIndex(other => other.at <= event.at) + 1, 0, event);
    return event;
  }

  start(nodes, coins, isStrict = true) {
    this.chain = [[{ txid: hashOf("genesis"), inputs: [], outputs: Array(coins).fill({ amount: Coin, address: Me }) }]];
    const state = { final: 0, genesis: Genesis, mayReplace: () => this.random() < 0.5 };
    this.nodes = Array.from({ length: nodes }, () => Object.assign(new Node(), { ...state, blocks: [...this.chain] }));
    let turn = this.below(nodes);
    this.nextNode = () => isStrict ? this.nodes[turn++ % nodes] : this.pick(this.nodes);
    this.tick();
  }

  /** Makes the newest block final, lets one node seal, and passes blocks and payments on, to each node after a delay of its own. */
  tick() {
    const final = this.chain.length - 1, live = this.nodes.filter(node => !node.fault), sealer = this.pick(live);
    const follow = node => node.change({ blocks: [...this.chain], final, rate: this.rate });
    if (sealer.pool.length > 0) {
      follow(sealer);
      if (sealer.ledger && sealer.pool.length > 0) this.chain.push(sealer.pool);
    }

    for (const node of live.filter(() => this.random() < 0.7)) {
      if (node.blocks.at(-1) !== this.chain.at(-1) || node.final !== final || node.rate !== this.rate) follow(node);
      const news = this.pick(live).pool.filter(tx => !node.pool.includes(tx));
      if (news.length > 0) node.change({ pool: [...node.pool, ...news] });
    }

    for (const node of this.nodes.filter(node => node.fault === "cut" && node.maySeal && node.ledger && node.pool.length > 0))
      node.change({ blocks: [...node.blocks, node.pool], ownBlock: node.pool, maySeal: false });
    this.after(200, () => this.tick());
  }

  freeze(node, fault, isMarked = this.random() < 0.5) {
    node.change({ fault, isMarked, maySeal: this.random() < 0.5 });
    if (fault !== "foreign") return;

    // There every order is cancelled, and every payment has a final rival.
    const genesis = "7".repeat(64), block = { height: 99, confirmations: { final: true } };
    const answer = (url, body) => body ? problem(422, { outcome: "Invalid", rival: block })
      : { body: { height: 99, claims: [{ name: url.split("names=")[1]?.slice(0, 32), digest: "0".repeat(32), block }] } };
    node.change({ genesis, isMarked: false, answer });
  }

  thaw(node) {
    if (!node.fault || node.fault === "foreign") return;
    const pool = [...node.ownBlock ?? [], ...node.pool];
    node.change({ fault: undefined, isMarked: false, ownBlock: undefined, pool, blocks: [...this.chain], final: this.chain.length - 2 });
  }

  /** Adds a final payment to the key, which the frozen nodes lack. */
  receive(amount) {
    const txid = hashOf(this.random());
    this.chain.push([{ txid, inputs: [], outputs: [{ amount, address: Me }] }]);
    return txid;
  }

  /** Delivers a request, also after its caller has given up. Returns no answer for one that is lost. */
  async deliver(url, request) {
    const happens = () => this.random() < this.trouble, travel = () => this.sleep(happens() ? this.below(40_000) : 2 + this.below(20));
    this.figures.requests++;
    if (happens()) return this.pick([undefined, { status: 502 }, { status: 429 }]);
    if (happens()) this.deliver(url, request);
    await travel();
    const node = this.nextNode();
    if (node.fault === "hung") return new Promise(() => {});
    const isMisdirected = this.checksNetwork && (request.headers["Bloom-Network"] ?? node.genesis) !== node.genesis;
    const answer = isMisdirected ? problem(421) : node.answer(url, request.body), headers = new Map([["Bloom-Network", node.genesis]]);
    if (node.isMarked) headers.set("Bloom-Behind", "0");
    if (answer.status === 503) headers.set("Retry-After", "2");
    await travel();
    if (happens() || (request.body && this.random() < this.repeats)) return this.deliver(url, request);
    if (happens()) return undefined;
    return { ...answer, headers };
  }

  async fetch(url, request) {
    const aborted = new Promise(resume => request.signal.onabort = () => resume());
    const answer = await Promise.race([aborted, this.deliver(url, request)]);
    if (!answer) throw new TypeError("the connection was cut");
    const { status = 200, headers = new Map(), body } = answer, parts = [Buffer.from(JSON.stringify(body ?? ""))];
    return { ok: status === 200, status, headers, url, body: { getReader: () => ({ read: async () => ({ value: parts.pop() }) }) } };
  }

  async runUntil(isDone, limit) {
    for (const end = this.now + limit; await setImmediate(), !isDone() && this.now < end;) {
      const { at, run } = this.events.shift();
      this.now = at;
      run?.();
    }
  }

  wait = delay => this.runUntil(() => false, delay);

  /** Waits until no open tab follows an order any more. */
  async finish() {
    const open = () => this.orders.filter(order => [...order.tabs].some(tab => !tab.isClosed));
    await this.runUntil(() => open().length === 0, 60 * Minute);   // beside a node that hangs, each request can take half a minute
    for (const { id } of open()) this.faults.push(`never ends: ${id}`);
  }

  /** Returns an order. Its id can be that of an earlier one. */
  order(amount, count = 1, id = `order${this.orders.length}`) {
    const payees = Array.from({ length: count }, (_, at) => ({ address: hashOf(this.orders.length), amount: amount + at }));
    const wanted = { id, payer: Me, order: { payees, outputs: payees }, amount: BigInt(sum(payees)) };
    this.figures.orders++;
    return this.orders[this.orders.push({ id, wanted, tabs: new Set(), said: new Set(), clicks: 0 }) - 1];
  }

  open = () => new Tab(this);

  /** Pays an order without a disturbance from the user, and demands that it is paid. */
  async mustPay(amount, limit = Infinity) {
    const order = this.order(amount), start = this.now;
    this.open().pay(order);
    await this.finish();
    if (!order.said.has("paid")) this.faults.push(`affordable, but not paid: ${order.id} ${order.reason}`);
    else if (this.now - start > limit) this.faults.push(`slow: ${order.id} took ${this.now - start} ms`);
    if (limit < Infinity) this.figures["longest ms"] = Math.max(this.figures["longest ms"], this.now - start);
  }

  /** Mends everything, lets all late requests arrive, and compares the chain with what the pages have said. */
  async judge() {
    this.nodes.forEach(node => this.thaw(node));
    await this.wait(Minute);
    const chain = this.chain.flat(), claimsOf = (id, part) => chain.filter(tx => markOf(tx).name === nameOf(id, part));
    for (const { id, wanted, said, clicks, told = [] } of this.orders) {
      const { payees } = wanted.order, parts = [0, 1, 2].map(part => claimsOf(id, part));
      const amounts = chain.flatMap(tx => tx.outputs).filter(output => output.address === payees[0].address).map(output => output.amount);
      const paid = amounts.length, digests = parts.map(([tx]) => tx && markOf(tx).digest), isPaid = digest => /[^0]/.test(digest ?? "");
      if (parts.some(claims => claims.length > 1) || new Set(amounts).size < paid) this.faults.push(`paid twice: ${id}`);
      if (digests.some(digest => isPaid(digest) && digest !== digests[0])) this.faults.push(`mixes two orders: ${id}`);
      if (digests.some((digest, part) => digest && part > 0 && !isPaid(digests[part - 1]))) this.faults.push(`has a hole: ${id}`);
      if (said.has("paid") && paid < payees.length) this.faults.push(`called paid, but is not: ${id}`);
      if (told.some(count => count !== parts.flat().flatMap(tx => tx.outputs).filter(one => one.amount > 0 && one.address !== Me).length))
        this.faults.push(`cancelled with other payees than it has said: ${id}`);
      const isDenied = (said.has("cancelled") && payees.length === 1) || said.has("other_order") || (said.has("not paid") && clicks === 1);
      if (paid > 0 && isDenied) this.faults.push(`called not paid, but pays: ${id}`);
    }
  }
}

/** A page on a device of its own. It shares only the key with the others. */
class Tab {
  constructor(world) {
    const later = (run, delay) => world.after(delay, () => this.isClosed || run());
    const whileOpen = promise => promise.finally(() => this.isClosed && new Promise(() => {}));
    const globals = {
      document: {
        URL: "http://node/wallet", documentElement: { dataset: { genesis: Genesis, symbol: "SHOP" } }, body: { dataset: {} },
        querySelector: () => ({ getAttribute: () => "./" }), getElementById: () => null,
      },
      location: { pathname: "/wallet" },
      fetch: (url, options) => whileOpen(world.fetch(url, options)),
      setTimeout: later,
      clearTimeout: event => event.run = undefined,
      setInterval() {},
      Date: { now: () => world.now, parse: Date.parse },
      Math: Object.create(Math, { random: { value: world.random } }),
      crypto: { getRandomValues: () => [world.below(2 ** 32)], subtle: { digest: async (_, bytes) => sha256(bytes) } },
    };
    const loaded = {};
    Object.assign(this, { world }, load("order.js", globals, loaded), load("wholeOrder.js", globals, loaded));
  }

  /** Pays or cancels as the checkout does. Without a click, only follows the order, as a page does after a reload. */
  async pay(order, isClick = true, cancels = false) {
    const { figures, faults } = this.world, signer = isClick ? { address: Me, sign: async () => new Uint8Array(64) } : undefined;
    order.clicks += isClick ? 1 : 0;
    order.tabs.add(this);
    try {
      const { outcome, paid } = await this.send(order.wanted, { signer, cancels, onSending: () => figures.signed++ });
      order.said.add(outcome);
      if (outcome === "cancelled") (order.told ??= []).push(paid.length);
    } catch (failure) {
      if (failure instanceof this.NotPaid) order.said.add("not paid");
      else if (!failure.message.includes("not enough")) faults.push(`error: ${failure.stack}`);
      order.reason = failure.message;
      figures["not paid"]++;
    }

    order.tabs.delete(this);
  }

  /** Does what the page offers or advises for a table, until it calls all rows paid. Now and then it cancels instead. */
  async complete(order, table) {
    const { world } = this, signer = { address: Me, sign: async () => new Uint8Array(64) };
    order.tabs.add(this);
    for (let name = order.id, cancellations = 2; ; await world.sleep(world.below(1000))) {
      const whole = await this.readWhole(Me, name, table).catch(() => undefined);
      if (whole?.rows.every(row => row?.isFinal)) break;
      if (whole?.isClosed && whole.openIds.length === 0) {
        const unpaid = table.payees.filter((_, at) => !whole.rows[at]);
        [name, table] = [`${name}, again`, { payees: unpaid, outputs: unpaid }];
        continue;
      }

      const wanted = whole?.due && { ...whole.due, payer: Me, amount: 0n };
      const cancel = id => this.send({ id, payer: Me, order: table, amount: 0n }, { signer, cancels: true }).catch(() => undefined);
      if (wanted && cancellations-- > 0) world.after(world.below(3000), () => cancel(wanted.id));
      if (wanted) await this.send(wanted, { signer }).catch(() => undefined);
      else if (whole?.stage === "open") await cancel(whole.openIds[0]);
    }

    order.said.add("paid");
    order.tabs.delete(this);
  }
}

const cases = {
  /** Devices pay, repeat and cancel orders with one key and few coins, while everything fails that can. */
  async chaos(world) {
    world.start(2 + world.below(4), 1 + world.below(3), world.random() < 0.7);
    const [, ...others] = world.nodes;
    [world.trouble, world.repeats] = [world.pick([0.02, 0.05, 0.1]), world.pick([0, 0.4])];
    for (let step = 0; step < 24; step++) {
      const old = world.pick(world.orders), order = (...what) => world.open().pay(world.order(...what));
      world.pick([
        () => order(1000), () => order(1000), () => order(1000),
        () => old && order(1000, 1, old.id),
        () => old && world.open().pay(old, false),
        () => old && world.open().pay(old),
        () => old && world.open().pay(old, true, true),
        () => old && (old.tabs.forEach(tab => tab.isClosed = true), world.open().pay(old)),
        () => world.thaw(world.pick(others)),
        () => (node => node.fault || world.freeze(node, world.pick(["cut", "cut", "full", "hung"])))(world.pick(others)),
        () => world.random() < 0.2 && world.rate++,
      ])();
      await world.wait(world.pick([0, 10, 100, 500, 3000]));
    }

    await world.wait(world.below(Minute));
    world.trouble = world.repeats = 0;
    others.slice(1).forEach(node => world.thaw(node));
    await world.finish();
    await world.mustPay(1000);
  },

  /** Two devices pay the same orders at the same time, at nodes that hear of each other late. Many submissions are repeated. */
  async repeats(world) {
    world.start(3, 1 + world.below(3), false);
    world.repeats = 0.5;
    if (world.random() < 0.5) world.freeze(world.nodes[0], "cut");
    for (const order of [world.order(1000), world.order(1000), world.order(1000)]) {
      world.open().pay(order);
      world.receive(Coin + 1000 * world.chain.length);   // the largest coin, which the second device prefers
      await world.wait(world.pick([0, 100, 300, 1000]));
      world.open().pay(order);
    }

    await world.finish();
    for (const { id, said } of world.orders) if (!said.has("paid")) world.faults.push(`affordable, but not paid: ${id}`);
  },

  /** Two versions of a table with three parts compete for one id, and perhaps a cancellation does. */
  async tables(world) {
    world.start(3, 3, false);
    if (world.random() < 0.5) world.freeze(world.nodes[0], "cut");
    for (const order of [world.order(10, 401, "table"), world.order(10, 401, "table")]) world.open().pay(order);
    await world.wait(world.pick([0, 500, 1500, 3000]));
    if (world.random() < 0.7) world.open().pay(world.orders[0], true, true);
    await world.finish();
  },

  /** Two devices have one table in different sequences. They pay, cancel and pay the rest, and every payee must get its amount once. */
  async rests(world) {
    world.start(3, 3, false);
    if (world.random() < 0.5) world.freeze(world.nodes[0], "cut");
    const order = world.order(10, 401, "table"), { payees } = order.wanted.order;
    for (const rows of [payees, payees.toReversed()]) world.open().complete(order, { payees: rows, outputs: rows });
    await world.finish();
  },

  /** One of the nodes stays behind. It may have sealed a payment that is lost, or lack the money. */
  async frozen(world) {
    world.start(2 + world.below(3), 1);
    const [node, other] = world.nodes, fault = world.pick(["cut", "cut", "full", "hung"]);
    const spend = at => at.submit(parse(`${hashOf(world.random()).slice(0, 8)}01000000${hashOf("genesis")}${"0".repeat(136)}01000000`
      + `${Buffer.from(new BigUint64Array([BigInt(Coin - 1000)]).buffer).toString("hex")}${Me}00000000`));
    world.freeze(node, fault, fault === "full" || undefined);
    if (world.random() < 0.5) spend(node);
    if (world.random() < 0.7) spend(other);
    const amount = world.pick([1000, 2 * Coin]);
    if (amount > Coin) world.receive(7 * Coin);
    await world.wait(5000);
    for (let count = 0; count < 3; count++) await world.mustPay(amount, fault === "hung" ? Infinity : Minute);
  },

  /** An order has two coins, and one of them vanishes with a restored network. The order ends, and the next one gets the other coin. */
  async vanished(world) {
    world.start(1, 1);
    const [node] = world.nodes;
    world.receive(Coin);
    await world.wait(5000);
    world.open().pay(world.order(1.5 * Coin));
    await world.runUntil(() => world.figures.signed > 0, Minute);
    world.chain.length = 1;
    node.change({ blocks: [...world.chain], pool: [] });
    await world.wait(world.below(2 * Minute));
    await world.mustPay(1000);
  },

  /** One node belongs to another network. A proxy may remove the header of the requests. */
  async foreign(world) {
    world.start(2 + world.below(3), 1);
    world.checksNetwork = world.random() < 0.5;
    world.freeze(world.nodes[0], "foreign");
    for (let count = 0; count < 3; count++) await world.mustPay(1000);
  },
};

const total = { runs: Number(runs), "runs with faults": 0 };
for (let seed = Number(firstSeed); seed < Number(firstSeed) + total.runs; seed++) {
  const world = new World(seed);
  await cases[name](world);
  await world.judge();
  for (const fault of world.faults) console.log(`${name} with seed ${seed}: ${fault}`);
  total["runs with faults"] += Math.min(1, world.faults.length);
  for (const kind of new Set(world.faults.map(fault => fault.split(":")[0]))) total[kind] = (total[kind] ?? 0) + 1;
  for (const [what, count] of Object.entries(world.figures))
    total[what] = what === "longest ms" ? Math.max(total[what] ?? 0, count) : (total[what] ?? 0) + count;
}

console.log(JSON.stringify(total));
process.exitCode = total["runs with faults"] > 0 ? 1 : 0;
