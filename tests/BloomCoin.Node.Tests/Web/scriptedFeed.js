// Stands in for the stream /live of the README's cluster. It follows the page's clock, and catches up when a test moves that clock.
{
  const Sealers = ["5373bcf7", "e6babfe1", "9ad04c2e"].map(start => start.repeat(8));
  const Waits = "The chain waits for another sealer: start one of e6babfe1e6ba and 9ad04c2e9ad0";
  const NoChain = "the chain grain does not answer";

  const feed = {
    /** @type {"starting" | "healthy" | "slow" | "busy" | "failover" | "healed" | "alone" | "stalled" | "unreachable"} */
    scene: "starting",
    hasLoss: false,
    isIdle: false,
    blocksPerSecond: 5,
    paymentsPerSecond: 20,
  };

  /** @type {Source | undefined} */
  let source;

  let second = Math.floor(Date.now() / 1000), height = 1000;

  const timeOf = (/** @type {number} */ seconds) => new Date(1000 * seconds).toISOString();
  const hashOf = (/** @type {number} */ number) => (Math.imul(number, 0x9e3779b1) >>> 0).toString(16).padStart(8, "0").repeat(8);

  /** @type {<T>(length: number, item: (index: number) => T) => T[]} */
  const list = (length, item) => Array.from({ length }, (_, index) => item(index));

  /** @type {(kind: string, data: unknown) => unknown} */
  const send = (kind, data) => source?.dispatchEvent(new MessageEvent(kind, { data: JSON.stringify(data) }));

  class Source extends EventTarget {
    static CLOSED = 2;
    readyState = 0;
    onerror = () => {};

    constructor() {
      super();
      source = this;
    }

    close() {
      source = undefined;
    }
  }

  const payment = (/** @type {number} */ number) => ({
    txid: hashOf(number), to: hashOf(-number), amount: 1e6 * (1 + number % 700), time: timeOf(second),
    references: number % 4 ? undefined : [`order ${number}, with a reference that is much too long for one line of the list`],
  });

  /** @type {(start: number, length: number) => unknown} */
  const period = (start, length) => ({
    start: timeOf(start), length, blocks: Math.round(length * feed.blocksPerSecond), payments: Math.round(length * feed.paymentsPerSecond),
    median: length > 5 ? 0.27 : 0.24 + start % 7 / 100, slowest: length > 5 ? 0.69 : 0.45 + start % 13 / 50,
  });

  function sendState() {
    const phases = list(63, i => 12_000 + (i * 977 + second * 131) % 6000), top = Math.floor(height);
    const peers = Sealers.slice(1).map(key => ({ origin: "trusted", name: `sealer ${key.slice(0, 8)}`, gateway: "gateway-1" }));
    send("state", {
      time: timeOf(second), height: top, hash: hashOf(top), tip_time: timeOf(second), working_height: top + 1, phases, coherence: 0.98,
      sync: { running: false, height: top, header_height: top, peers: 2 }, contributors: 3,
      contributions: [{ origin: "miner:0" }, ...peers].map(one => ({ ...one, coherence: 0.98, share: 1 / 3 })),
      miners: [{ facts: { name: "miner:0", height: top + 1, coherence: 0.98, blocks: Math.floor(top / 3) }, phases }],
      pace: { state: feed.isIdle ? "idle" : feed.scene === "stalled" ? "stalled" : "working" }, merged_at: "compute-2",
    });
  }

  function sendLists() {
    const top = Math.floor(height);
    send("blocks", list(12, below => ({
      height: top - below, hash: hashOf(top - below), time: timeOf(second - Math.floor(below / feed.blocksPerSecond)), bytes: 2000,
      sealer: Sealers[(top - below) % 3], confirmations: { final: below > 0 }, payments: list(below % 4, i => payment(top + i)),
    })).map(block => block.payments.length > 0 ? block : { ...block, payments: undefined }));
    send("payments", { pending: 2, payments: list(6, i => ({ ...payment(7 * top + i), height: i < 2 ? undefined : top })) });
  }

  function sendSummaries() {
    const top = Math.floor(height), start = second - second % 5;
    send("peers", { total: 304, counted: 304, silent_gateways: 0, networks: list(3, i => ({ prefix: `127.${i}.0.0/16`, peers: 101 })) });
    send("vitals", {
      until_final: 0.043, size: 74.9e6, free: 52e9, growth: 1.2e9,
      sealers: Sealers.map((key, i) => ({ key, height: top - i, time: timeOf(second), delay: 0.02 * i, missed: 0.1 * i })),
      recent: period(start - 20, 20 + second - start), periods: list(24, i => period(start - 120 + 5 * i, 5)),
    });
  }

  function sendHealth() {
    const { scene } = feed, chain = { PhaseHeight: 140, Reputation: 150, ChainSegment: 1, Chain: 1, Mempool: 1, Miner: 1, Sync: 1 };
    const delays = scene === "busy" ? ["the processor is slow"] : [];
    const reasons = scene === "stalled" ? [Waits] : scene === "slow" || scene === "failover" ? [NoChain] : delays;
    const recovering = scene === "failover" ? reasons : [];
    send("health", { reasons, delays, recovering, needs_operator: scene === "stalled" ? reasons : [] });
    const gateways = list(scene === "alone" ? 0 : 3, i => ({
      name: `gateway-${i + 1}`, is_gateway: true, grains: { Peer: 101 + 11 * i, PhaseMerge: 2 }, peers: 101,
      phases: 96, sent: 17e5, bandwidth: 2e7,
    }));
    const compute = list(2, i => ({ name: `compute-${i + 1}`, is_gateway: false, grains: chain }));
    const lost = scene === "failover" || scene === "healed" || feed.hasLoss ? [compute[0].name] : [];
    send("cluster", { silos: [...gateways, ...compute.slice(lost.length)], lost });
  }

  /** @param {boolean} isPast Whether the clock has jumped over this second. Its summaries are then left out, as for a slow viewer. */
  function playSecond(isPast) {
    if (!source) return;
    if (feed.scene === "unreachable") {
      source.readyState = 0;
      return source.onerror();
    }

    if (source.readyState === 0) send("hello", { critical_coherence: 0.866, eager_coherence: 0.8 });
    source.readyState = 1;
    if (feed.scene !== "starting" && !isPast) sendHealth();
    if (["starting", "slow", "failover"].includes(feed.scene)) return send("lost", { reason: "no answer", slow: true });
    for (let frame = 0; frame < 4; frame++) {
      if (feed.scene !== "stalled") height += feed.blocksPerSecond / 4;
      sendState();
    }

    sendLists();
    if (!isPast) sendSummaries();
  }

  setInterval(() => {
    for (const now = Math.floor(Date.now() / 1000); second < now;) playSecond(++second < now);
  }, 1000);
  Object.assign(window, { EventSource: Source, feed });
}
