// Says when the balance or the history of the page's address has changed. It asks nothing while the node's stream works, and falls back to
// a timer while it does not: behind a proxy that holds events back, when the node has no room for it, or after a silent loss of the Wi-Fi.
import { listen, LongestSilence, showLag } from "./api.js";
import { showStatus } from "./live.js";
import { setClock } from "./values.js";

/** The timer's pause, in milliseconds. */
const Pause = 3000;

/** @type {Set<() => void>} */
const listeners = new Set();

/** @type {AbortController | undefined} */
let stream;

let isLive = false, heardAt = 0;

const notify = () => [...listeners].forEach(listener => listener());

/**
 * Connects while the page is visible. A browser keeps at most six connections to a host, and pages in other tabs need them too.
 * @param {string} address
 */
export function watchAddress(address) {
  const connect = () => {
    stream?.abort();
    [isLive, heardAt] = [false, Date.now()];
    stream = document.hidden ? undefined : open(address);
  };
  document.addEventListener("visibilitychange", connect);
  connect();
  setInterval(() => {
    if (document.hidden) return;
    if (stream?.signal.aborted || Date.now() - heardAt > LongestSilence) connect();
    if (!isLive) notify();
  }, Pause * (1 + Math.random() / 3));   // so that the phones in a hall do not all ask in the same moment
}

/** @param {string} address */
function open(address) {
  const source = new AbortController();
  listen(`live/${address}`, source.signal, (kind, data) => {
    if (kind === "alive") {
      heardAt = Date.now();
      showLag(data);
    } else if (kind === "changed") {
      [isLive, heardAt] = [true, Date.now()];
      setClock(data);
      showStatus("live", "live");
      notify();
    }
  }).catch(() => undefined).then(() => {
    source.abort();
    if (stream === source) isLive = false;
  });
  return source;
}

/**
 * Runs a function after each change, one run at a time. A run that fails is repeated.
 * @param {() => Promise<unknown>} update
 */
export function onChange(update) {
  let isRunning = false, isDue = false;
  const run = async () => {
    isDue = true;
    if (isRunning) return;
    for (isRunning = true; isDue;) {
      isDue = false;
      try {
        await update();
        showStatus("live", isLive ? "live" : "connected");
      } catch {
        showStatus("lost", "no connection");
        await new Promise(resume => setTimeout(resume, Pause));
        isDue = true;
      }
    }

    isRunning = false;
  };
  listeners.add(run);
  return run;
}

/** @returns {Promise<void>} Completes with the next change. */
export const nextChange = () => new Promise(resume => listeners.add(function once() {
  listeners.delete(once);
  resume();
}));
