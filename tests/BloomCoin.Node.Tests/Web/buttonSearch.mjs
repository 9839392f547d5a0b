// @ts-nocheck
// Searches the wallet's screens with a person who knows what was bought, and learns of payments only from the screen's text:
// node buttonSearch.mjs. The person has one key in two browsers. Submissions are lost or come late, and days pass. The rules:
// - No answer pays a purchase twice, if its screen could see the earlier payment.
// - Every purchase gets paid. A sale is settled when the till's current request says "Paid".
// - A later purchase needs at most one tap more than the first.
// BLOOM_TEST_SEED gives other runs, and BLOOM_TEST_PAGES names the folder of another version's pages.
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import process from "node:process";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { load, seeded } from "./pageModules.mjs";

const Coin = 1e8, Minute = 60_000, Hour = 60 * Minute, Day = 24 * Hour, Runs = 30, Steps = 40;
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
  now = Date.parse("2027-01-05T12:00:00Z");
  get time() { return new Date(this.now).toISOString(); }

  submit(transaction) {
    const rival = this.transactions.find(one => one.from === transaction.from && nameOf(one) === nameOf(transaction));
    if (rival && (rival.block || isCancellation(rival) || !isCancellation(transaction))) return false;
    this.transactions = [...this.transactions.filter(one => one !== rival), { ...transaction, time: this.time }];
    return true;
  }

  pay(from, payee) {
    const txid = hashOf(`${this.transactions.length} ${this.height}`);
    this.transactions.push({ txid, from, time: this.time, inputs: [{}], outputs: [{ address: txid, amount: 0 }, payee] });
  }

  seal() {
    for (const one of this.transactions) one.block ??= { height: ++this.height, time: this.time, confirmations: { final: true } };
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
    return { transactions: page, answeredAt: this.now, next: end < rows.length ? `${pathname.slice(1)}?${query}` : undefined };
  }
}

const rowOf = ({ txid, from, time, outputs, block }) => ({
  txid, height: block?.height, time: block?.time ?? time, final: Boolean(block), sent: Number(from === Me), other: from,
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
    const history = { get state() { return tab.state; }, replaceState, pushState() {}, back: () => this.visit() };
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
      "checkLetters.js": { hasLetters: () => true },
    };
    if (world.change) loaded["offer.js"] = { ...load("offer.js", globals, loaded), ...world.change(loaded["offer.js"]) };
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

  close() {
    this.tab = { page: make("main"), listeners: [], timers: [] };
  }

  /** Returns whether the wallet has a reminder. */
  async followReminder() {
    await this.visit();
    await setImmediate();
    const reminder = this.find(one => one.href?.includes("#order="));
    await this.press(reminder);
    return reminder !== undefined;
  }

  reload = () => this.visit(this.tab.hash, this.tab.counted, this.tab.state);

  find = isWanted => this.tab.page.list().find(one => isWanted(one) && !one.disabled);

  get text() { return this.tab.page.textContent.replace(/\s+/g, " "); }

  async press(button) {
    if (button?.href) await this.visit(button.href.split("#")[1]);
    else if (button) (button.onclick ?? button.form.onsubmit)({ preventDefault() {} });
    await setImmediate();
  }
}

const hasClass = (element, name) => element.className?.split(" ").includes(name);
const unitsIn = text => Math.round(Coin * /([\d.]+) SHOP/.exec(text.replaceAll(",", ""))[1]);

/** Reads whom a screen offers to pay, each with the lines of the payments that it lists. */
function readOffer(browser, button) {
  const all = browser.tab.page.list(), rows = all.find(one => hasClass(one, "payees"))?.children;
  return (rows ?? [browser.tab.page]).map(row => ({
    address: row.list().find(one => one.title).title.toLowerCase(),
    amount: unitsIn((rows ? row.list().find(one => hasClass(one, "amount")) : button).textContent),
    lines: row.list().filter(one => hasClass(one, "entry")).map(one => one.textContent.replace(/\s+/g, " ")),
  }));
}

/** Something that is to be paid once. */
class Purchase {
  /** The highest amount that was asked for each address. */
  asked = new Map();

  /** Those that no other purchase has. Without any, the person tells its payments by their dates. */
  references = [];

  /** The names of its transactions. */
  names = new Set();

  /** Whether it may be paid twice: on purpose, or beside a submission of the other browser that no node has had. */
  isExcused = false;

  constructor(since) {
    this.since = since;
  }

  ask(payees) {
    for (const { address, amount } of payees) this.asked.set(address, Math.max(amount, this.asked.get(address) ?? 0));
    return payees;
  }

  isNamedBy = text => this.references.some(reference => text.includes(reference));

  /** A line without a date sums up older payments. */
  has = line => this.references.length > 0 ? this.isNamedBy(line)
    : this.isOnly || Date.parse(/\w+ \d+, \d+, [\d:]+ [AP]M/.exec(line)?.[0]) >= this.since;
}

class World {
  node = new Node();
  browsers = [new Browser(this), new Browser(this)];
  purchases = [];
  log = [];

  /** The submissions that have not reached the node, each with its browser. */
  late = [];

  taps = 0;

  constructor(seed, change) {
    [this.random, this.change] = [seeded(seed), change];
  }

  below = limit => Math.floor(limit * this.random());
  choose = some => some[this.below(some.length)];

  /** Returns the final payments of a purchase. */
  paidFor = purchase => this.node.transactions.filter(one => one.block && purchase.names.has(nameOf(one)));

  isPaid = purchase => [...purchase.asked].every(([address, amount]) => paidTo(address, this.paidFor(purchase)) >= amount);

  purchaseOf = text => this.purchases.find(one => one.isNamedBy(text)) ?? this.purchases.at(-1);

  submit(browser, transaction) {
    if (!isCancellation(transaction)) {
      const purchase = this.purchaseOf(transaction.outputs[1].reference ?? "");
      purchase.names.add(nameOf(transaction));
      if (this.answer) this.#check(browser, transaction, purchase);
    }

    if (browser.isOffline) this.late.push({ browser, transaction });
    if (browser.isOffline || !this.node.submit(transaction)) throw new Error("The node does not answer.");
  }

  /** A screen can see what the node has, and what its own browser has sent. */
  #check(browser, transaction, purchase) {
    const isRival = one => purchase.names.has(nameOf(one)) && nameOf(one) !== nameOf(transaction);
    const late = this.late.filter(one => isRival(one.transaction) && !isCancellation(one.transaction));
    const sent = late.filter(one => one.browser === browser).map(one => one.transaction);
    const seen = new Map([...sent, ...this.node.transactions.filter(isRival)].map(one => [nameOf(one), one]));
    purchase.isExcused ||= late.some(one => !seen.has(nameOf(one.transaction)));
    for (const { address, amount } of transaction.outputs.filter(output => output.amount > 0 && !output.change)) {
      const before = paidTo(address, [...seen.values()]), asked = purchase.asked.get(address);
      if (before > 0 && before + amount > asked) this.fault = `"${this.answer}" has paid ${(before + amount) / Coin} for ${asked / Coin}`;
    }
  }

  /**
   * Returns the button that the person presses. The person presses a main button without reading, except for a payment of a purchase that
   * is over an hour old. Between two equal buttons, the person reads the list.
   */
  #decide(browser) {
    const withId = id => browser.find(one => one.id === id), pay = withId("confirm"), main = browser.find(one => hasClass(one, "primary"));
    if (!pay || (main && main !== pay)) return main;
    const purchase = this.purchaseOf(browser.find(one => hasClass(one, "ticket")).textContent);
    if (main && this.node.now - purchase.since < Hour) return main;
    const isDue = readOffer(browser, pay).every(({ address, amount, lines }) =>
      lines.filter(purchase.has).reduce((total, line) => total + unitsIn(line), amount) <= purchase.asked.get(address));
    return isDue ? pay : browser.find(one => hasClass(one, "answer") && one !== pay) ?? withId("cancel-order") ?? withId("cancel");
  }

  async tap(browser) {
    this.purchases.at(-1).read?.(browser.text);
    const button = this.#decide(browser);
    if (!button) return;
    this.log.push(`${this.browsers.indexOf(browser)}: presses "${this.answer = button.textContent}" below: ${browser.text}`);
    this.taps++;
    await browser.press(button);
    this.answer = undefined;
    await this.pass();
    if (this.fault) throw new Error(this.fault);
  }

  /** Lets every page hear the news, and end its pauses. */
  async pass() {
    for (let round = 0; round < 2; round++) {
      await setImmediate();
      for (const { tab } of this.browsers) await Promise.all([...tab.listeners, ...tab.timers.splice(0)].map(run => run()));
    }

    await setImmediate();
  }

  async seal() {
    this.node.seal();
    await this.pass();
  }

  /** Goes to the next purchase, some time later and with both pages closed. */
  async begin(topic, pause) {
    this.node.now += pause;
    for (const browser of this.browsers) browser.close();
    const purchase = new Purchase(this.node.now);
    this.purchases.push(purchase);
    this.log.push(`purchase ${this.purchases.length} on ${this.node.time}`);
    return Object.assign(purchase, Topics[topic].buy(this, purchase, this.purchases.length));
  }

  async wander(purchase, steps) {
    const [own, common] = [purchase.steps, commonSteps(this)].map(Object.entries);
    for (let step = 0; step < steps; step++) {
      const at = this.below(2), browser = this.browsers[at], [name, act] = this.choose(this.below(5) < 2 ? own : common);
      this.log.push(`${at}: ${name}`);
      await act(browser);
      await this.pass();
      for (let taps = this.below(3); taps > 0; taps--) await this.tap(browser);
    }
  }

  /** Pays with a connection that works, until the payee is content. */
  async settle(purchase) {
    const browser = this.choose(this.browsers), isSettled = purchase.isSettled ?? (() => this.isPaid(purchase));
    for (const one of this.browsers) one.isOffline = false;
    await this.seal();
    for (let taps = 0; !isSettled(); taps++) {
      if (taps === 12) throw new Error("a purchase stays unpaid");
      if (taps % 3 === 0) await purchase.open(browser);
      await this.pass();
      await this.tap(browser);
      await this.seal();
    }
  }

  /** Answers each reminder, and cancels what that answer leaves undecided. */
  async followReminders() {
    for (const browser of this.browsers) {
      for (let count = 0; await browser.followReminder(); count++) {
        if (count === 12) throw new Error("a reminder stays");
        await this.pass();
        await (count % 2 === 0 ? this.tap(browser) : browser.press(browser.find(one => one.id === "cancel-order")));
        await this.pass();
        await this.seal();
      }
    }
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
  "follows a reminder": browser => browser.followReminder(),
  "time passes": () => world.node.now += world.choose([Minute, 20 * Minute, 2 * Hour, Day]),
  "a stranger may send 1 000 payments": () => {
    for (let left = world.below(40) === 0 ? 1000 : 0; left > 0; left--) world.node.pay(Friend, { address: Me, amount: 1 });
  },
});

const payOnPurpose = purchase => browser => {
  purchase.isExcused = true;
  return browser.press(browser.find(one => one.id === "again" || one.id === "confirm"));
};

const enterTable = (browser, id, payees) => browser.enter(orderOf(payees, () => ({ isTable: true, id })));

/** Each topic has a number of purchases. For each, it returns what can happen, and how the person begins to pay it. */
const Topics = {
  "a sale for which the till asks again": { count: 3, buy(world, purchase, number) {
    const [{ amount }] = purchase.ask([{ address: Shop, amount: world.choose([3.5, 3.5, 5]) * Coin }]), { references } = purchase;
    const askAgain = () => references.push(current = `#${number}-${references.length}.`);
    const open = (browser, reference = current) => browser.visit(JSON.stringify({ address: Shop, amount, reference }));
    const isSettled = (reference = current) => world.paidFor(purchase).some(one => one.outputs[1].reference === reference);
    let current;
    askAgain();
    return {
      open, isSettled,

      // The cashier looks for an earlier request only if the screen names the way to it, and its reference.
      read: text => current = references.find(one => text.includes("Earlier requests") && text.includes(one) && isSettled(one)) ?? current,
      steps: {
        "scans the code": open,
        "opens any link of the sale": browser => open(browser, world.choose(references)),
        "the till asks again": browser => isSettled() || (askAgain(), open(browser)),
        "is cut off, and scans the code": browser => (browser.isOffline = true, open(browser)),
      },
    };
  } },
  "a regular customer with the same link": { count: 3, buy(world, purchase) {
    const payees = purchase.ask([world.link ??= { address: Shop, amount: 3.5 * Coin, reference: world.choose([undefined, "Coffee"]) }]);
    const open = browser => browser.visit(JSON.stringify(payees[0]));
    return { open, steps: { "opens the link": open, "types it": browser => browser.enter(orderOf(payees)) } };
  } },
  "the salaries of each month": { count: 3, buy(world, purchase, number) {
    const reference = world.choose([undefined, "Salary", `Month ${number}`]);
    const table = purchase.ask(Staff.slice(0, 2).map((address, at) => ({ address, amount: (at + 1) * Coin, reference })));
    let name = `month ${number}`;
    const open = browser => enterTable(browser, name, table);
    return {
      open,
      read: text => /Cancelled.*new name/.test(text) && (name += "+"),
      steps: {
        "enters the table": open,
        "enters the table under another name": browser => enterTable(browser, `month ${number}, ${world.below(2)}`, table),
        "enters the table under the last month's name": browser => enterTable(browser, `month ${number - 1}`, table),
      },
    };
  } },
  "a request that is paid in parts": { count: 1, buy(world, purchase) {
    const [request] = purchase.ask([{ address: Shop, amount: 10 * Coin, reference: "INV-42" }]);
    const part = () => ({ ...request, amount: (1 + world.below(6)) * Coin });
    const open = browser => {
      const arrived = world.node.transactions.filter(one => paidTo(Shop, [one]) > 0), amount = request.amount - paidTo(Shop, arrived);
      return amount > 0 && browser.visit(JSON.stringify({ ...request, amount }), arrived.map(one => one.txid.slice(0, 8)).join() || null);
    };
    return {
      open, isOnly: true, isSettled: () => paidTo(Shop, world.node.transactions) >= request.amount,
      steps: {
        "opens the link": browser => browser.visit(JSON.stringify(request)),
        "types a part": browser => browser.enter(orderOf([part()])),
        "a friend pays a part": () => world.node.pay(Friend, part()),
        "scans the code for the rest": open,
        "pays on purpose": payOnPurpose(purchase),
      },
    };
  } },
  "a table that is corrected": { count: 1, buy(world, purchase) {
    const row = address => ({ address, amount: (1 + world.below(9)) * Coin, reference: world.choose([undefined, "Jan", "Jna"]) });
    let table = purchase.ask(Staff.slice(0, 2).map(row)), names = 1;

    // The person pays what the table asks, less the payments that the screen of a new name lists.
    const open = async browser => {
      await enterTable(browser, `name ${++names}`, table);
      const due = readOffer(browser).map(({ address, amount, lines }) =>
        ({ address, amount: lines.reduce((rest, line) => rest - unitsIn(line), amount) })).filter(one => one.amount > 0);
      if (due.length > 0) await enterTable(browser, `name ${names}`, due);
    };
    return {
      open: async browser => (await world.followReminders(), open(browser)),
      isOnly: true,
      isSettled: () => table.every(({ address, amount }) => paidTo(address, world.paidFor(purchase)) >= amount),
      steps: {
        "enters the table under its first name": browser => enterTable(browser, "name 1", table),
        "enters the table under any name": browser => enterTable(browser, `name ${1 + world.below(++names)}`, table),
        "corrects the table": browser => {
          const address = world.choose(Staff);
          table = purchase.ask([...table.filter(one => one.address !== address), row(address)]);
          return enterTable(browser, "name 1", table);
        },
        "pays the differences under another name, if the screen names that": async browser => {
          const rows = browser.tab.page.list().filter(one => one.tag === "li").map(one => ({
            address: one.list().find(inner => inner.title)?.title.toLowerCase(),
            amount: Coin * /(\d+) SHOP less than/.exec(one.textContent)?.[1],
          })).filter(one => one.amount > 0);
          if (rows.length === 0 || !browser.text.includes("another name")) return;
          await browser.press(browser.find(one => one.id === "close"));
          await browser.press(browser.find(one => one.id === "close-now"));
          world.node.seal();
          await enterTable(browser, `name ${++names}`, rows);
        },
        "pays on purpose": payOnPurpose(purchase),
      },
    };
  } },
};

const Pauses = [2 * Minute, 40 * Minute, Day, 31 * Day];

/** Throws with the seed and the steps of a run that breaks a rule. */
async function search(topic, change) {
  for (let run = 0; run < Runs; run++) {
    const seed = `${process.env.BLOOM_TEST_SEED ?? 1}.${run}`, world = new World(seed, change), { count } = Topics[topic];
    try {
      for (let left = count; left > 0; left--) {
        const purchase = await world.begin(topic, world.choose(Pauses));
        await world.wander(purchase, world.below(2 * Steps / count));
        await world.settle(purchase);

        // A reminder can wait for later purchases only if its reference tells the person what it was for.
        if (purchase.references.length === 0 || left === 1) await world.followReminders();
      }

      for (const { transaction } of world.late) world.node.submit(transaction);
      world.node.seal();
      for (const purchase of world.purchases.filter(one => !one.isExcused)) {
        for (const [address, asked] of purchase.asked)
          assert.ok(paidTo(address, world.paidFor(purchase)) <= asked, "a purchase is paid twice");
      }
    } catch (cause) {
      throw new Error(`seed ${seed}: ${cause.message}\n${world.log.join("\n")}`, { cause });
    }
  }
}

for (const topic of Object.keys(Topics)) {
  test(`The person pays ${topic} exactly once`, () => search(topic));
  test(`The search of ${topic} fails if paying is always the main button`, () =>
    assert.rejects(search(topic, () => ({ chooseOffer: () => ({ main: "pay" }) })), /has paid [\d.]+ for/));
  test(`The search of ${topic} fails if a doubt makes leaving the main button`, () => assert.rejects(search(topic, real => ({
    raisesDoubt: () => true, chooseOffer: (...facts) => ({ main: "other", ...real.chooseOffer(...facts) }),
  })), /stays unpaid/));
}

test("The search fails if only the same reference raises a doubt", () => assert.rejects(search(Object.keys(Topics)[0], real => ({
  raisesDoubt: (order, payee, payment, since) => payment.reference === payee.reference && real.raisesDoubt(order, payee, payment, since),
})), /has paid [\d.]+ for/));

for (const topic of Object.keys(Topics).filter(name => Topics[name].count > 1)) {
  test(`On any date, ${topic} needs at most one tap more than at first`, async () => {
    for (let run = 0; run < 6; run++) {
      const world = new World(run), taps = [];
      for (const pause of [0, ...Pauses]) {
        world.taps = 0;
        await world.settle(await world.begin(topic, pause));
        taps.push(world.taps);
      }

      assert.ok(taps[0] === 1 && Math.max(...taps) <= 2, `${taps}\n${world.log.join("\n")}`);
    }
  });
}
