// @ts-nocheck
// Tests what the wallet's pages decide, without a browser: node pageRules.mjs. BLOOM_TEST_SEED gives the properties other inputs.
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import process from "node:process";
import { test } from "node:test";
import { load, seeded } from "./pageModules.mjs";

const Coin = 1e8, Time = "2027-01-05T12:00:00Z";
const hashOf = text => createHash("sha256").update(String(text)).digest("hex");
const [Me, Shop, Anna, Ben, Cem, Old, Next, Thief] = Array.from({ length: 8 }, (_, at) => hashOf(`key ${at}`));
const globals = { document: { documentElement: { dataset: { symbol: "SHOP" } } }, setInterval() {} };
const Now = Date.parse(Time), Hour = 3_600_000;

/** A node that answers from its transactions, and the modules of a page that asks it. */
class Scene {
  transactions = [];
  network = { changes: [] };

  /** The rows that one request of the history passes over, and further fields of its answer. */
  scanned = Infinity;
  history = {};

  /** The node's time, and the orders that the browser has sent. */
  now = Now + 24 * Hour;
  sent = [];

  constructor() {
    const get = async path => this.#answer(new URL(path, "http://node/"));
    const loaded = { "api.js": { Reads: 1, get, getCurrent: async path => [{ ...await get(path), answeredAt: this.now }] },
      "undecided.js": { readUndecided: () => this.sent }, "dom.js": {} };
    const files = ["checkLetters", "addressText", "claims", "earlier", "keyState", "marks", "offer", "orderState", "payment", "progress",
      "refunds", "review", "standing", "tally", "wholeOrder"];
    this.page = Object.assign({}, ...files.map(file => load(`${file}.js`, globals, loaded)));
  }

  /** Adds a transaction in a block of its own, and returns its first payment's output. */
  pay(from, payees, { mark, isFinal = true, fee = 0 } = {}) {
    const height = this.transactions.length + 1, txid = hashOf(`transaction ${height}`);
    const outputs = [{ address: mark ?? hashOf(txid), amount: 0 }, ...payees.map(one => ({ ...one, change: one.address === from }))];
    this.transactions.push({ txid, from, outputs, fee, inputs: [{}], block: { height, time: Time, confirmations: { final: isFinal } } });
    return `${txid}:1`;
  }

  refund(output, amount, more, from = Shop, to = Me) {
    this.pay(from, [{ address: to, amount, reference: this.page.refundReference(output) }], more);
  }

  async order(id, payees, { part = 0, from = Me, ...more } = {}) {
    const order = tableOf(payees), mark = await this.page.nameOf(id, part) + await this.page.digestOf(order);
    this.pay(from, this.page.partsOf(order)[part].payees, { mark, ...more });
  }

  async cancel(id, part = 0, more) {
    this.pay(Me, [{ address: Me, amount: 1 }], { mark: await this.page.nameOf(id, part) + this.page.Cancelled, ...more });
  }

  historyOf = address => this.transactions.filter(one => one.from === address || one.outputs.some(output => output.address === address))
    .map(({ txid, from, outputs, fee, block }) => ({
      txid, height: block.height, time: block.time, final: block.confirmations.final, sent: Number(from === address), other: from, fee,
      payments: outputs.flatMap(({ address: to, amount, reference }, at) =>
        amount > 0 && (to === address) !== (from === address) ? [{ output: `${txid}:${at}`, to, amount, reference }] : []),
    })).reverse();

  #answer({ pathname, searchParams }) {
    const [, kind, name, part] = pathname.split("/"), height = this.transactions.length;
    if (kind === "network") return this.network;
    if (kind === "transactions") return { transaction: this.transactions.find(one => one.txid === name) };
    if (part === "available") {
      const claims = this.transactions.filter(one => one.from === name)
        .map(({ txid, block, outputs: [{ address }] }) => ({ txid, block, name: address.slice(0, 32), digest: address.slice(32) }));
      return { height, claims: claims.filter(claim => searchParams.get("names").includes(claim.name)) };
    }

    const limit = Number(searchParams.get("limit")), before = parseInt(searchParams.get("before") ?? height + 1);
    const rows = this.historyOf(name).filter(row => row.height < before), scanned = rows.slice(0, this.scanned);
    const page = scanned.filter(row => row.sent > 0 || !searchParams.has("sent")).slice(0, limit);
    const last = page.length === limit ? page.at(-1) : scanned.at(-1);
    searchParams.set("before", `${last?.height}:0`);
    return { transactions: page, next: last !== rows.at(-1) ? `addresses/${name}/history?${searchParams}` : undefined, ...this.history };
  }

  /** Returns what the checkout says of a request. */
  async open(order) {
    const { search, findEarlier, isCounted, sumRefunds, describeStanding } = this.page;
    const payments = findEarlier((await search(Me)).rows, order).filter(one => !isCounted(order, one));
    return describeStanding(order, payments, await sumRefunds(Me, order, payments));
  }

  async review(order, since) {
    const found = await this.page.search(Me);
    return this.page.readReview({ payer: Me, order }, found, { since: since ?? found.now });
  }

  /** Returns the sentences above the buttons, without their dates. */
  async words(order) {
    return this.page.describeReview(order, await this.review(order)).replace(/ on Jan.*?[AP]M/g, "");
  }

  /** Returns the main button for an order, or its two equal ones. */
  async offer(order, begun) {
    const review = await this.review(order, begun?.begunAt);
    const { main, other } = this.page.chooseOffer(order, { hasDoubt: this.page.hasDoubt(review), begun, undecided: review.undecided[0] });
    return main === "pay" ? main : main ? other : `pay or ${other}`;
  }

  /** Returns what the wallet says of a table under a name. */
  async check(id, payees) {
    const whole = await this.page.readWhole(Me, id, payees && tableOf(payees));
    return { whole, due: whole.due, ...this.page.describeOrder(whole, payees ?? [], "Paid") };
  }

  /** Returns the amounts that the checkout lists for each payee. */
  async lines(order) {
    return (await this.review(order)).accounts.map(one => this.page.linesOf(one, order.isTable).map(line => Number(line.amount) / Coin));
  }
}

const row = (address, coins, reference) => ({ address, amount: coins * Coin, reference });
const invoice = coins => row(Shop, coins, "INV-1");
const tableOf = payees => ({ payees, outputs: payees, isTable: true });
const request = coins => ({ payees: [invoice(coins)], outputs: [invoice(coins), { amount: 0 }], isRequest: true, id: "derived" });
const totalsOf = ({ totals }) => Object.fromEntries(totals.filter(([, value]) => value));
const sum = some => some.reduce((total, one) => total + one.amount, 0);
const many = Array.from({ length: 201 }, (_, at) => row(hashOf(at), 1));

const scenario = (name, run) => test(name, () => (scene => run(scene, scene.page))(new Scene()));

/** Tests a rule with random inputs. A failure names the seed of its run. */
const property = (name, runs, run) => test(name, async () => {
  for (let count = 0; count < runs; count++) {
    const seed = `${process.env.BLOOM_TEST_SEED ?? 1}.${count}`, random = seeded(seed), below = limit => Math.floor(limit * random());
    await run(new Scene(), below).catch(cause => Promise.reject(new Error(`seed ${seed}: ${cause.stack}`)));
  }
});

// Each payment for a request of 10 has its amount, and then those of its refunds.
for (const [payments, headline, coins] of [
  [[[4]], "You have paid", 4], [[[4], [6]], "You paid before", 10], [[[5], [5]], "You paid before", 10], [[[12]], "You paid before", 12],
  [[[4, 4], [6, 6]], "Refunded", 10], [[[12, 2]], "You paid before", 10], [[[12, 2, 10]], "Refunded", 12], [[[4, 4]], "Refunded", 4],
  [[[4, 4], [6]], "Refunded", 4], [[[10, 10], [10]], "You paid before", 10], [[[10, 9.75]], "Refunded", 9.75],
]) {
  scenario(`A request of 10 with ${JSON.stringify(payments)} says "${headline}"`, async scene => {
    scene.refund(scene.pay(Me, [row(Shop, 10, "INV-2")]), 10 * Coin);
    for (const [paid, ...refunds] of payments) {
      const output = scene.pay(Me, [invoice(paid)]);
      for (const refund of refunds) scene.refund(output, refund * Coin);
    }

    const said = await scene.open(request(10));
    assert.deepEqual([said.headline, said.amount], [headline, BigInt(coins * Coin)]);
    assert.equal(await scene.offer(request(10)), "pay or leave");
    const isUnsure = payments.some(one => one.length > 1) || coins < 10;
    assert.equal((await scene.words(request(10))).endsWith("only the payee knows what is due."), isUnsure);
  });
}

scenario("A part of a request is this key's payment, and no amount is called due", async scene => {
  scene.pay(Me, [invoice(4)]);
  const { words, again } = await scene.open(request(10));
  assert.match(words, /^You paid 4 SHOP on .* others may have paid too/);
  assert.doesNotMatch(words + again, /6 SHOP|is paid/);
});

scenario("The till's code for the rest raises no doubt for the payments that it has counted", async (scene, page) => {
  scene.now = Now;
  assert.equal(await scene.offer(request(10)), "pay");
  const txid = scene.pay(Me, [invoice(5)], { isFinal: false }).split(":")[0], rest = page.counting(request(5), [{ txid }]);
  scene.sent = [{ wanted: { id: "half", order: request(5) }, payments: [{ ...invoice(5), txid, orderId: "half", isFinal: false }] }];
  assert.deepEqual([await scene.offer(rest), await scene.lines(rest)], ["pay", [[5]]]);
  scene.pay(Me, [invoice(5)]);
  assert.equal(await scene.offer(rest), "pay or leave");
});

scenario("The same amount with another reference raises a doubt for an hour, and is listed afterwards too", async scene => {
  scene.pay(Me, [row(Shop, 10, "INV-2")]);
  scene.now = Now + Hour - 1;
  assert.deepEqual([await scene.offer(request(10)), await scene.offer(request(9))], ["pay or leave", "pay"]);
  scene.now++;
  assert.deepEqual([await scene.offer(request(10)), await scene.lines(request(10))], ["pay", [[10]]]);
});

scenario("The list has the payments that raise a doubt, and then the last three", async scene => {
  scene.pay(Me, [invoice(7)]);
  for (const coins of [1, 2, 3, 4]) scene.pay(Me, [row(Shop, coins), row(Anna, 9)]);
  assert.deepEqual(await scene.lines(request(10)), [[7, 4, 3, 2]]);
});

scenario("An undecided payment to the payee is settled first, and raises a doubt until the payer has seen its end", async scene => {
  const wanted = { id: "old", order: { payees: [row(Shop, 6)] } }, payment = { ...row(Shop, 6), orderId: "old", isFinal: false };
  scene.sent = [{ wanted, payments: [payment] }];
  assert.equal(await scene.offer(request(10)), "pay or settle");
  wanted.isCancelling = true;
  assert.equal(await scene.offer(request(10)), "settle");
  Object.assign(payment, { isFinal: true, time: Time, txid: scene.pay(Me, [row(Shop, 6)]).split(":")[0] });
  assert.deepEqual([await scene.offer(request(10)), await scene.lines(request(10))], ["pay or leave", [[6]]]);
});

scenario("A resumed payment has the doubts of its beginning, and one for each later payment", async scene => {
  const order = { payees: [row(Shop, 5, "first")] };
  const offers = (...times) => Promise.all(times.map(begunAt => scene.offer(order, { begunAt })));
  assert.deepEqual([...await offers(Now), await scene.offer(order, { isCancelling: true })], ["pay", "cancel"]);
  scene.pay(Me, [row(Shop, 6, "second")]);
  assert.deepEqual(await offers(Now - 9 * Hour, Now + 1), ["pay or cancel", "pay"]);
  scene.pay(Me, [row(Shop, 5, "third")]);
  assert.deepEqual(await offers(Now + 1, Now + Hour), ["pay or cancel", "pay"]);
  assert.equal(await scene.offer(tableOf(order.payees), { begunAt: Now }), "pay or leave");
});

property("Only the check letters of an address pass, and its refusal never has them", 50, async ({ page }, below) => {
  const address = hashOf(below(1e9)), text = page.format(address), at = below(64);
  const mistyped = text.slice(0, at) + (text[at] === "0" ? "1" : "0") + text.slice(at + 1);
  assert.ok(page.hasLetters(`bloom:${text}?amount=1`, address));
  for (const other of [address, address.toUpperCase(), mistyped]) assert.ok(!page.hasLetters(other, other.toLowerCase()));
  assert.doesNotMatch(page.refuseUnchecked([address]).split(" ")[2], /[A-F]/);
});

scenario("A page that follows a cancellation offers no second one", async (_, { describeProgress }) => {
  const { headline, mayCancel } = describeProgress("cancelling", {});
  assert.deepEqual([headline, mayCancel], ["Cancelling…", false]);
});

scenario("A refund counts only if it is final, is the payee's, and names the payment's output", async scene => {
  const output = scene.pay(Me, [invoice(10), row(Shop, 10, "INV-2")]);
  scene.refund(output.replace(/1$/, "2"), 10 * Coin);
  scene.refund(output, 10 * Coin, {}, Thief);
  scene.refund(output, 10 * Coin, { isFinal: false });
  assert.equal((await scene.open(request(10))).headline, "You paid before");
});

scenario("A new payment, a refund and a table offer no further payment", async (_, { describeStanding }) => {
  const paid = [{ txid: Old, amount: Coin, isFinal: true }], refund = { payees: [row(Shop, 2, "Refund 0123456789ab:1")] };
  const screens = [describeStanding(request(1), paid, 0n, { isNew: true }), describeStanding(refund, paid, 0n),
    describeStanding(tableOf([invoice(1)]), paid, 0n)];
  assert.deepEqual(screens.map(({ headline, again }) => [headline, again]),
    [["You paid", undefined], ["You refunded before", undefined], ["You paid before", undefined]]);
});

property("A request is called paid only if the payee has kept what was asked", 300, async (scene, below) => {
  const asked = 1 + below(12);
  let kept = 0, isFinal = true;
  for (let count = 1 + below(4); count > 0; count--) {
    const paid = 1 + below(8), isPending = below(5) === 0, back = isPending ? 0 : below(2) * below(paid + 1);
    const output = scene.pay(Me, [invoice(paid)], { isFinal: !isPending });
    if (back > 0) scene.refund(output, back * Coin);
    [kept, isFinal] = [kept + paid - back, isFinal && !isPending];
  }

  assert.equal((await scene.open(request(asked))).headline === "You paid before", isFinal && kept >= asked);
});

scenario("Payments of strangers do not push a payment out of the search", async scene => {
  scene.pay(Me, [invoice(10)]);
  for (let count = 0; count < 1050; count++) scene.pay(Thief, [row(Me, 1)]);
  scene.scanned = 100;
  assert.deepEqual([await scene.offer(request(10)), await scene.offer({ payees: [row(Anna, 1)] })], ["pay or leave", "pay"]);
});

for (const [cause, cut] of Object.entries({
  "the key has sent too much": scene => Array.from({ length: 1001 }, () => scene.pay(Me, [row(Anna, 1)])),
  "the key has received too much": scene => Array.from({ length: 21 * (scene.scanned = 2) }, () => scene.pay(Thief, [row(Me, 1)])),
  "the node's list is incomplete": scene => scene.history = { incomplete: true },
  "the node is behind": scene => scene.history = { isBehind: true },
})) {
  scenario(`There is a doubt if ${cause}`, async scene => {
    cut(scene);
    assert.deepEqual([await scene.offer(request(10)), await scene.offer(request(10))], ["pay or leave", "pay or leave"]);
  });
}

scenario("A new shop can take the fees of two sales from the second refund, which is then complete", async (scene, page) => {
  const [first, second] = [3, 5].map(coins => scene.pay(Shop, [row(Me, coins, `sale of ${coins}`)])), fee = 296;
  scene.refund(first, 3 * Coin, { fee }, Me, Shop);
  const payees = [row(Shop, 5, page.refundReference(second))], order = { payees, outputs: payees }, available = 5 * Coin - fee;
  const { fees } = await page.checkRefund(Me, order, []), outputs = [{ output: `${Old}:1`, amount: available }];
  const [{ amount }] = page.lessTheFee(order, { available, outputs }, Me, fees).payees;
  assert.equal(page.lessTheFee(order, { available: available - 1, outputs }, Me, fees), undefined);
  scene.refund(second, amount, { fee: available - amount }, Me, Shop);
  assert.equal(page.tally(5 * Coin, page.findPayments(scene.historyOf(Me), "sale of 5")).outcome, "refunded");
});

scenario("The fees of later refunds do not complete the refund of a part", async (scene, page) => {
  const [first, second] = [3, 5].map(coins => scene.pay(Shop, [row(Me, coins, `sale of ${coins}`)]));
  scene.refund(first, 2 * Coin, {}, Me, Shop);
  scene.refund(second, Coin, { fee: Coin }, Me, Shop);
  assert.equal(page.tally(3 * Coin, page.findPayments(scene.historyOf(Me), "sale of 3")).outcome, "refunded_part");
});

scenario("Each refusal for lack of money names the balance", async (_, { quote }) => {
  const funds = { available: 50, immature: 0, waiting: 0, outputs: [] }, has = "You have 0.0000005 SHOP, which is not enough for";
  assert.equal(quote(request(2), funds, Me).fault, `${has} 2 SHOP.`);
  for (const order of [{ ...request(2), isAll: true }, { outputs: [{ address: Me, amount: 1 }] }])
    assert.equal(quote(order, funds, Me).fault, `${has} the fee.`);
});

scenario("Nothing is signed on a network that does not remember ids, also at a node of an earlier version", async (_, { quote }) => {
  const coin = { output: `${"7".repeat(64)}:0`, amount: 9 * Coin }, funds = { available: 9 * Coin, waiting: 0, outputs: [coin] };
  assert.ok(quote(request(2), funds, Me).payment);
  for (const sign of [{ must_wait: true }, { must_spend: coin }]) {
    const { payment, fault } = quote(request(2), { ...funds, ...sign }, Me);
    assert.equal(payment, undefined);
    assert.match(fault, /does not remember ids.*propose --signers/);
  }
});

scenario("A row with a corrected reference is paid, under its table's name and under another one", async scene => {
  const rows = [row(Anna, 100, "Jan A"), row(Ben, 200, "Jan B"), row(Cem, 300, "Jan C")];
  await scene.order("Sal 01", rows.with(2, row(Cem, 300, "Jna C")));
  const said = await scene.check("Sal 01", rows);
  assert.deepEqual([said.headline, totalsOf(said), said.due, said.main], ["Paid", { Paid: "600 SHOP to 3 payees" }, undefined, "done"]);
  assert.equal(said.rows[2].state, "has got 300 SHOP under this name");
  assert.deepEqual(await scene.lines(tableOf([rows[2], row(Shop, 1)])), [[300], []]);
});

scenario("A table under a new name lists the payments to each address, and sums up the older ones", async scene => {
  scene.pay(Me, [row(Ben, 7)]);
  await scene.order("Bonus", [row(Anna, 11), row(Ben, 22)]);
  for (const coins of [1, 2, 3, 4]) scene.pay(Me, [row(Anna, coins)]);
  const table = tableOf([row(Anna, 12), row(Ben, 25)]);
  assert.deepEqual(await scene.lines(table), [[4, 3, 2, 12], [22, 7]]);
  assert.equal(await scene.offer(table), "pay or leave");
  assert.match(await scene.words(table), /2 of these 2 rows.*This pays every row in full/);
});

scenario("A used name says what it has paid, that nothing was sent now, and both ways on", async (scene, { describeUsedName }) => {
  await scene.order("Sal", [row(Anna, 11), row(Ben, 22)], { isFinal: false });
  const describe = async () => describeUsedName((await scene.check("Sal", [row(Anna, 11)])).whole);
  assert.equal((await describe()).fact, "This name sent 33 SHOP, which is not final yet. Nothing was sent just now.");
  scene.transactions[0].block.confirmations.final = true;
  const { fact, ways } = await describe();
  assert.match(fact, /^This name paid 33 SHOP on Jan .*\. Nothing was sent just now\.$/);
  assert.match(ways.join(" "), /new period.*needs a new name.*correction pays only the differences/);
});

scenario("Changed amounts show their differences under this name, and none once the name is closed", async scene => {
  const rows = [row(Anna, 110), row(Ben, 190)];
  await scene.order("Sal", [row(Anna, 100), row(Ben, 200), row(Cem, 300)]);
  const said = await scene.check("Sal", rows);
  assert.deepEqual([said.headline, said.main, said.whole.nextId], ["Paid with other amounts", "close", "Sal#rest1"]);
  assert.doesNotMatch(said.words, /#rest|not paid/i);
  assert.deepEqual(totalsOf(said), { Paid: "600 SHOP to 3 payees", "Less than asked": "10 SHOP to 1 payee, under this name",
    "More than asked": "310 SHOP to 2 payees, under this name" });
  assert.deepEqual(said.rows.map(one => one.state.replace(" under this name", "")), ["has got 100 SHOP: 10 SHOP less than the table asks",
    "has got 200 SHOP: 10 SHOP more than the table asks", "has got 300 SHOP, but is not in this table"]);

  await scene.cancel("Sal#rest1", 0, { isFinal: false });
  assert.equal((await scene.check("Sal", rows)).headline, "Not final yet");
  scene.transactions.at(-1).block.confirmations.final = true;
  const closed = await scene.check("Sal", rows);
  assert.deepEqual([closed.headline, closed.main, totalsOf(closed)], ["This name is closed", "done", { Paid: "600 SHOP to 3 payees" }]);
  assert.deepEqual(closed.rows.map(one => [one.amount / Coin, one.state]), [[100, "paid"], [200, "paid"], [300, "paid"]]);
  assert.equal((await scene.check("Sal")).headline, "Paid");
});

scenario("A cancelled table has a rest until one is cancelled before it has begun, and later rests still count", async scene => {
  await scene.order("Sal", many);
  assert.deepEqual((await scene.check("Sal", many)).due.paidParts, 1);
  await scene.cancel("Sal", 1);
  const { id, order } = (await scene.check("Sal", many)).due;
  assert.deepEqual([id, order.payees], ["Sal#rest1", [many[200]]]);
  await scene.cancel("Sal#rest1");
  assert.equal((await scene.check("Sal", many)).due, undefined);
  await scene.order("Sal#rest2", order.payees);
  const said = await scene.check("Sal", many);
  assert.deepEqual([said.headline, totalsOf(said)], ["Paid", { Paid: "201 SHOP to 201 payees" }]);
});

scenario("A name that was cancelled before it paid anybody has no rest", async scene => {
  await scene.cancel("Sal");
  const { headline, words, due, main, rows } = await scene.check("Sal", many);
  assert.match(words, /new name/);
  assert.deepEqual([headline, due, main, rows], ["Cancelled", undefined, "done", []]);
});

scenario("A change of signers is no payment", async scene => {
  await scene.order("change", [{ address: Me, amount: 1 }]);
  scene.transactions[0].new_signers = { threshold: 1, keys: [Next] };
  const said = await scene.check("change");
  assert.deepEqual([said.headline, totalsOf(said), said.rows], ["Change of signers", {}, []]);
});

scenario("An open order is not continued after a rest of it has paid", async scene => {
  await scene.order("Sal", many);
  await scene.order("Sal#rest1", [many[200]]);
  const { due, whole } = await scene.check("Sal", many);
  assert.deepEqual([due, whole.openIds, whole.payments.length], [undefined, ["Sal"], 201]);
});

property("Whoever follows the page through corrections gives no address more than a table has asked for it", 60, async (scene, below) => {
  const addresses = [Anna, Ben, Cem], draw = () => row(addresses[below(3)], 1 + below(3), [undefined, "Jan", "Jna"][below(3)]);
  const to = (address, payees) => sum(payees.filter(one => one.address === address)), most = new Map();
  const paid = () => scene.transactions.flatMap(one => one.outputs.filter(output => output.amount > 0 && !output.change));
  let rows = [draw()];
  for (let step = 0; step < 6; step++) {
    for (const address of addresses) most.set(address, Math.max(most.get(address) ?? 0, to(address, rows)));
    const said = await scene.check("Sal", rows), missing = addresses.map(address => Math.max(0, to(address, rows) - to(address, paid())));
    const lack = missing.reduce((total, one) => total + one) / Coin;
    if (step > 0) assert.equal(parseFloat(totalsOf(said)["Less than asked"] ?? 0), said.whole.isClosed ? 0 : lack);
    if (said.headline !== "This name is closed")
      assert.equal(said.headline === "Paid", addresses.every(address => to(address, rows) === to(address, paid())));
    if (said.due) await scene.order(said.due.id, said.due.order.payees);
    else if (said.main === "close" && below(2)) await scene.cancel(said.whole.nextId);
    if (said.whole.isClosed) assert.equal(said.due, undefined);
    for (const address of addresses) assert.ok(to(address, paid()) <= most.get(address));
    rows = below(3) ? [...rows, draw()].reverse() : rows.with(below(rows.length), draw());
  }
});

for (const [signersFrom, counts] of [[undefined, true], [23, true], [22, false]]) {
  scenario(`A record of succession in block 22 ${counts ? "counts" : "is void"} with signers from ${signersFrom}`, async (scene, page) => {
    const wage = [row(Anna, 1)];
    scene.network.signers_from = signersFrom;
    scene.pay(Old, [row(Ben, 1)], { mark: await page.nameOf("faked") + await page.digestOf(tableOf(wage)) });
    for (let number = 1; number <= 21; number++)
      await scene.order(`bloom: predecessor ${number}`, [{ address: number === 21 ? Old : hashOf(number), amount: 1 }]);
    await scene.order("paid", wage, { from: Old });
    scene.pay(Old, [row(Me, 20)]);
    await scene.order("late", wage, { from: Old });

    const [paid, faked, late] = await Promise.all(["paid", "faked", "late"].map(id => scene.check(id, wage)));
    assert.deepEqual([paid, faked, late].map(one => one.whole.stage !== "unused"), [counts, counts, false]);
    if (counts) assert.deepEqual([paid.headline, parseFloat(totalsOf(faked)["Less than asked"])], ["Paid", 1]);
  });
}

const key = { address: Me, publicKey: Me }, signers = (...keys) => ({ threshold: 1, keys, height: 7 });

scenario("A new key is the only signer afterwards", async (_, { changeTo }) => {
  const { readRecord } = load("signers.js", globals, {});
  assert.deepEqual(readRecord([{}, ...changeTo(Me, Next).outputs]), { threshold: 1, keys: [Next] });
});

scenario("The wallet advises to remove a key only if it is replaced, and not while its own change is undecided", async (_, page) => {
  for (const present of [undefined, signers(Me, Thief), signers(Next)]) assert.match(page.warnOfKey(key, present, Next), /Keep the files/);
  for (const next of [undefined, Next]) assert.match(page.warnOfKey(key, signers(Thief), next), /Remove it/);
  assert.equal(page.warnOfKey(key, signers(Me, Thief)), undefined);
  assert.doesNotMatch(page.warnOfKey(key, { ...signers(Me, Anna), threshold: 2 }), /Remove/);
});

scenario("The key of a sealer or a member is not replaced, nor one without the fee", async (_, { findRekeyFault }) => {
  const funds = { height: 10, available: Coin, immature: 0, waiting: 0, outputs: [{ output: `${Old}:1`, amount: Coin }] };
  const list = (height, ...keys) => ({ height, keys }), fault = (network, own = funds) => findRekeyFault(key, own, network);
  for (const lists of [[list(1, Me)], [list(1, Me), list(12, Anna)], [list(1, Anna), list(50, Me)]])
    assert.match(fault({ sealers: lists[0], changes: lists.slice(1) }), /is a sealer.*amendment.*pay them all/);
  assert.match(fault({ changes: [], members: [Me] }), /is a member/);
  assert.equal(fault({ sealers: list(1, Me), changes: [list(11, Anna)] }), undefined);
  assert.match(fault({ changes: [] }, { ...funds, available: 0, outputs: [] }), /^You have 0 SHOP, which is not enough for the fee/);
});
