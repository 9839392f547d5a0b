// @ts-nocheck
// Searches the wallet's screens with a person who presses the main button and follows each sentence: node buttonSearch.mjs.
// The person has one key in two browsers. A friend pays a part, tables are corrected, and submissions are lost or come late.
// The rule: once a screen could see the key's earlier payment, no main button takes the key's total for a purpose above the highest amount
// that was asked. BLOOM_TEST_SEED gives other runs, and BLOOM_TEST_PAGES names the folder of another version's pages.
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import process from "node:process";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { load, seeded } from "./pageModules.mjs";

const Coin = 1e8, Time = "2027-01-05T12:00:00Z", Runs = 60, Steps = 40;
const hashOf = text => createHash("sha256").update(String(text)).digest("hex");
const [Me, Friend, Shop, ...Staff] = Array.from({ length: 7 }, (_, at) => hashOf(`key ${at}`));
const sum = some => some.reduce((total, one) => total + one.amount, 0);
const nameOf = ({ outputs: [mark] }) => mark.address.slice(0, 32);
const isCancellation = ({ outputs: [mark] }) => mark.address.endsWith("0".repeat(32));
const paidTo = (address, transactions) => sum(transactions.flatMap(one => one.outputs).filter(output => output.address === address));

/** A node that accepts each name once. A cancellation replaces a pending payment. */
class Node {
  transactions = [];
  height = 0;

  submit(transaction) {
    const rival = this.transactions.find(one => one.from === transaction.from && nameOf(one) === nameOf(transaction));
    if (rival && (rival.block || isCancellation(rival) || !isCancellation(transaction))) return false;
    this.transactions = [...this.transactions.filter(one => one !== rival), { ...transaction }];
    return true;
  }

  pay(from, payee) {
    const txid = hashOf(`${this.transactions.length} ${this.height}`);
    this.transactions.push({ txid, from, inputs: [{}], outputs: [{ address: txid, amount: 0 }, payee] });
  }

  seal() {
    for (const one of this.transactions) one.block ??= { height: ++this.height, time: Time, confirmations: { final: true } };
  }

  answer({ pathname, searchParams: query }) {
    const [, kind, name, part] = pathname.split("/"), own = this.transactions.filter(one => one.from === Me);
    if (kind === "payment-request") return orderOf([JSON.parse(query.get("to"))], ([payee]) => payee);
    if (kind === "transactions") return { transaction: this.transactions.find(one => one.txid === name) };
    if (part === "available") {
      const claims = own.map(one => ({ txid: one.txid, block: one.block, name: nameOf(one), digest: one.outputs[0].address.slice(32) }));
      return { height: this.height, available: 1e15, waiting: 0, fee_rate: 1, outputs: [{ output: `${Me}:0`, amount: 1e15 }],
        claims: claims.filter(claim => query.get("names").includes(claim.name)) };
    }

    // A page passes over at most 5 000 rows, as that of a real node does.
    const rows = this.transactions.filter(one => one.from === Me || one.outputs[1].address === Me).reverse();
    const start = Number(query.get("before")), limit = Number(query.get("limit")), page = [];
    let end = start;
    for (; end < Math.min(rows.length, start + 5000) && page.length < limit; end++)
      if (rows[end].from === Me || !query.has("sent")) page.push(rowOf(rows[end]));
    query.set("before", end);
    return { transactions: page, next: end < rows.length ? `${pathname.slice(1)}?${query}` : undefined };
  }
}

const rowOf = ({ txid, from, outputs, block }) => ({
  txid, height: block?.height, time: Time, final: Boolean(block), sent: Number(from === Me), other: from,
  payments: outputs.flatMap(({ address: to, amount, reference }, at) =>
    amount > 0 && (to === Me) !== (from === Me) ? [{ output: `${txid}:${at}`, to, amount, reference }] : []),
});

const orderOf = (payees, more = () => ({})) => ({ payees, outputs: payees, ...more(payees) });

/** As much of an element as the pages use. */
class Element {
  children = [];
  dataset = {};
  get firstChild() { return this.children[0]; }
  get textContent() { return this.hidden ? "" : this.children.map(child => child.textContent ?? child).join(" "); }
  set textContent(text) { this.children = [text]; }
  setAttribute() {}
  append() {}

  /** Returns the visible elements, each with its form. */
  list(form) {
    const inner = this.children.filter(child => child instanceof Element && !child.hidden);
    return [Object.assign(this, { form }), ...inner.flatMap(child => child.list(this.tag === "form" ? this : form))];
  }
}

const replace = (parent, children) => parent.children = children.flat().filter(child => child || child === 0);
const make = (tag, properties, ...children) => {
  const element = Object.assign(new Element(), { tag }, properties);
  replace(element, children);
  return element;
};

/** A browser with the key, which runs the real modules of the wallet's page. */
class Browser {
  storage = Object.create({
    setItem(name, value) { this[name] = value; }, getItem(name) { return this[name]; }, removeItem(name) { delete this[name]; },
  });

  isOffline = false;

  constructor(world) {
    this.world = world;
  }

  async visit(hash = "", counted = null, state = null) {
    const { world } = this, tab = this.tab = { hash, counted, state, page: make("main"), listeners: [], timers: [] };
    const whileOpen = work => async (...values) => this.tab === tab ? work(...values) : new Promise(() => {});
    const get = whileOpen(path => world.node.answer(new URL(path, "http://node/")));
    const post = whileOpen((_, { hex }) => world.submit(this, hex));
    const replaceState = (state, _, hash) => Object.assign(tab, { state, hash });
    const history = { state, replaceState, pushState() {}, back: () => this.visit() };
    const globals = {
      document: { documentElement: { dataset: { symbol: "SHOP" } }, createElementNS: make }, localStorage: this.storage, history,
      window: { history }, location: { hash: `#${hash}`, assign: () => this.visit() }, addEventListener() {}, scrollTo() {},
      setInterval() {}, setTimeout: resume => tab.timers.push(resume), Math: Object.create(Math, { random: { value: world.random } }),
      crypto: {
        getRandomValues: bytes => bytes.map(() => 2 ** 32 * world.random()),
        subtle: { digest: async (_, bytes) => createHash("sha256").update(bytes).digest() },
      },
    };
    const loaded = {
      "api.js": { Reads: 1, get, post, getCurrent: async path => [await get(path)] },
      "changes.js": { watchAddress() {}, nextChange: () => new Promise(() => {}), onChange: run => (tab.listeners.push(run), run) },
      "dom.js": { make, replace, patch: replace, element: () => tab.page, urlWith: fragment => fragment },
      "url.js": { genesis: "", parameter: name => name === "counted" ? counted : null },
      "keys.js": { obstacle() {}, followKey() {}, load: () => ({ address: Me, publicKey: Me }) },
      "keySetup.js": { saveKeyButton() {} },
      "oldJournal.js": { find: () => ({}), list: () => [], close: () => true },
      "rekey.js": { finishRekey: async () => false, rekeying() {} },
      "address.js": { holdingsOf: () => [] },
      "receiving.js": { receiving() {} },
      "paying.js": { paying: checkOut => void (tab.checkOut = checkOut) },
      ...world.changes,
    };
    loaded["payment.js"] = { ...load("payment.js", globals, loaded), sign: async ({ version, outputs }) => {
      const txid = hashOf(version), all = outputs.map(one => ({ ...one, amount: Number(one.amount), change: one.address === Me }));
      return { txid, hex: { txid, from: Me, bytes: 1, inputs: [{ output: `${Me}:0`, amount: 1e15, address: Me }], outputs: all } };
    } };
    await load("wallet.js", globals, loaded).show();
  }

  async enter(order) {
    await this.visit();
    await this.tab.checkOut(order);
  }

  reload = () => this.visit(this.tab.hash, this.tab.counted, this.tab.state);

  find = isWanted => this.tab.page.list().find(one => isWanted(one) && !one.disabled);

  async press(button) {
    if (button?.href) await this.visit(button.href.split("#")[1]);
    else if (button) (button.onclick ?? button.form.onsubmit)({ preventDefault() {} });
    await setImmediate();
  }
}

class World {
  node = new Node();
  browsers = [new Browser(this), new Browser(this)];
  log = [];

  /** The highest amount that was asked for each address. Each address has one purpose. */
  asked = new Map();

  /** The submissions that have not reached the node, each with its browser. */
  late = [];

  constructor(seed, changes) {
    [this.random, this.changes, this.pressed] = [seeded(seed), changes, 0];
  }

  below = limit => Math.floor(limit * this.random());
  choose = some => some[this.below(some.length)];

  ask(payees) {
    for (const { address, amount } of payees) this.asked.set(address, Math.max(amount, this.asked.get(address) ?? 0));
    return payees;
  }

  submit(browser, transaction) {
    if (this.main && !isCancellation(transaction)) this.#check(browser, transaction);
    if (browser.isOffline) this.late.push({ browser, transaction });
    if (browser.isOffline || !this.node.submit(transaction)) throw new Error("The node does not answer.");
  }

  /** A screen can see what the node has, and what its own browser has sent. */
  #check(browser, transaction) {
    const sent = this.late.filter(one => one.browser === browser).map(one => one.transaction);
    const seen = new Map([...sent, ...this.node.transactions.filter(one => one.from === Me)].map(one => [nameOf(one), one]));
    seen.delete(nameOf(transaction));
    this.pressed++;
    for (const { address, amount } of transaction.outputs.filter(output => output.amount > 0 && !output.change)) {
      const before = paidTo(address, [...seen.values()]), asked = this.asked.get(address);
      if (before > 0 && before + amount > asked) this.fault = `"${this.main}" has paid ${(before + amount) / Coin} for ${asked / Coin}`;
    }
  }

  async pressMain(browser) {
    const button = browser.find(one => /\bprimary\b/.test(one.className ?? ""));
    this.main = button?.textContent;
    await browser.press(button);
    this.main = undefined;
  }

  /** Lets every page hear the news, and end its pauses. */
  async pass() {
    for (let round = 0; round < 2; round++) {
      await setImmediate();
      for (const { tab } of this.browsers) await Promise.all([...tab.listeners, ...tab.timers.splice(0)].map(run => run()));
    }

    await setImmediate();
  }
}

/** What can happen whatever is paid. */
const commonSteps = world => ({
  "the sealer seals": () => world.node.seal(),
  "the sealer seals again": () => world.node.seal(),
  "reloads": browser => browser.reload(),
  "loses or regains its submissions": browser => browser.isOffline = !browser.isOffline,
  "a submission arrives late": () => world.late.length > 0 && world.node.submit(world.choose(world.late).transaction),
  "cancels": browser => browser.press(browser.find(one => one.id === "cancel-order")),
  "follows a reminder": async browser => {
    await browser.visit();
    await browser.press(browser.find(one => one.href?.includes("#order=")));
  },
  "pays on purpose": browser => browser.press(browser.find(one => one.id === "again" || one.id === "confirm")),
  "a stranger may send 1 000 payments": () => {
    for (let left = world.below(40) === 0 ? 1000 : 0; left > 0; left--) world.node.pay(Friend, { address: Me, amount: 1 });
  },
});

const Topics = {
  "a request of a till": world => {
    const [request] = world.ask([{ address: Shop, amount: 10 * Coin, reference: "INV-42" }]);
    const part = () => ({ ...request, amount: (1 + world.below(6)) * Coin });
    return {
      "opens the link": browser => browser.visit(JSON.stringify(request)),
      "types a part": browser => browser.enter(orderOf([part()])),
      "a friend pays a part": () => world.node.pay(Friend, part()),
      "scans the code for the rest": browser => {
        const arrived = world.node.transactions.filter(one => paidTo(Shop, [one]) > 0), amount = request.amount - paidTo(Shop, arrived);
        return amount > 0 && browser.visit(JSON.stringify({ ...request, amount }), arrived.map(one => one.txid.slice(0, 8)).join() || null);
      },
    };
  },
  "an amount without a reference": world => {
    const payees = world.ask([{ address: Shop, amount: 5 * Coin }]);
    return { "opens the link": browser => browser.visit(JSON.stringify(payees[0])), "types it": browser => browser.enter(orderOf(payees)) };
  },
  "a table that is corrected": world => {
    const row = address => ({ address, amount: (1 + world.below(9)) * Coin, reference: world.choose([undefined, "Jan", "Jna"]) });
    const enter = (browser, id, payees) => browser.enter(orderOf(payees, () => ({ isTable: true, id })));
    let table = world.ask(Staff.slice(0, 2).map(row)), names = 1;
    return {
      "enters the table under its first name": browser => enter(browser, "name 1", table),
      "enters the table under any name": browser => enter(browser, `name ${1 + world.below(++names)}`, table),
      "corrects the table": browser => {
        const address = world.choose(Staff);
        table = world.ask([...table.filter(one => one.address !== address), row(address)]);
        return enter(browser, "name 1", table);
      },
      "pays the differences under another name, if the screen names that": async browser => {
        const rows = browser.tab.page.list().filter(one => one.tag === "li").map(one => ({
          address: one.list().find(inner => inner.title)?.title.toLowerCase(),
          amount: Coin * /(\d+) SHOP less than/.exec(one.textContent)?.[1],
        })).filter(one => one.amount > 0);
        if (rows.length === 0 || !browser.tab.page.textContent.includes("another name")) return;
        await browser.press(browser.find(one => one.id === "close"));
        await browser.press(browser.find(one => one.id === "close-now"));
        world.node.seal();
        await enter(browser, `name ${++names}`, rows);
      },
    };
  },
};

/** Returns how many payments the main buttons have made. Throws with the seed and the steps of a run that breaks the rule. */
async function search(topic, changes) {
  let pressed = 0;
  for (let count = 0; count < Runs; count++) {
    const seed = `${process.env.BLOOM_TEST_SEED ?? 1}.${count}`, world = new World(seed, changes);
    const [own, common] = [Topics[topic](world), commonSteps(world)].map(Object.entries);
    for (const browser of world.browsers) await browser.visit();
    for (let step = 0; step < Steps; step++) {
      const at = world.below(2), browser = world.browsers[at], [name, act] = world.choose(world.below(5) < 2 ? own : common);
      await act(browser);
      await world.pass();
      world.log.push(`${at}: ${name}`);
      for (let presses = world.below(3); presses > 0 && !world.fault; presses--) {
        world.log.push(`${at}: presses the main button below: ${browser.tab.page.textContent.replace(/\s+/g, " ")}`);
        await world.pressMain(browser);
        await world.pass();
      }

      assert.ok(!world.fault, `seed ${seed}: ${world.fault}\n${world.log.join("\n")}`);
    }

    pressed += world.pressed;
  }

  return pressed;
}

for (const topic of Object.keys(Topics)) {
  test(`No main button pays ${topic} twice`, async () => assert.ok(await search(topic) >= Runs / 2, "main buttons pay too seldom"));
  test(`The search of ${topic} fails if paying is always the main button`, () =>
    assert.rejects(search(topic, { "offer.js": { chooseOffer: () => ({ screen: "ask", main: "pay" }) } }), /has paid \d+ for \d+/));
}
