// Gives a page the function skip, which moves its clock and its timers forward. Between the calls, they keep real time.
{
  const [start, stop, now] = [setTimeout.bind(window), clearTimeout.bind(window), Date.now];

  /** @type {Map<number, { due: number, run: () => void, handle?: number }>} */
  const timers = new Map();
  let skipped = 0, lastId = 0;

  /** @type {(id: number, due: number, run: () => void) => number} */
  const arm = (id, due, run) => {
    stop(timers.get(id)?.handle);
    timers.set(id, { due, run, handle: start(() => timers.delete(id) && run(), due - Date.now()) });
    return id;
  };

  /** @type {(id: number, run: () => void, period: number) => number} */
  const repeat = (id, run, period) => arm(id, Date.now() + period, () => repeat(id, run, period) && run());

  Date.now = () => now() + skipped;
  Object.assign(window, {
    setTimeout: (/** @type {() => void} */ run, delay = 0) => arm(++lastId, Date.now() + delay, run),
    setInterval: (/** @type {() => void} */ run, period = 0) => repeat(++lastId, run, period),
    clearTimeout: (/** @type {number} */ id) => timers.delete(id),
    skip: (/** @type {number} */ milliseconds) => {
      skipped += milliseconds;
      for (const [id, { due, run }] of timers) arm(id, due, run);
    },
  });
}
