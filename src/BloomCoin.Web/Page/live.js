// The node's live updates, which arrive as server-sent events.
import { element, make, replace } from "./dom.js";
import { setClock } from "./values.js";

const RetryAfter = 2000, SilentAfter = 5000;

const handlers = { hello: [], state: [], blocks: [], payments: [], peers: [], health: [], cluster: [], proposals: [], vitals: [], lost: [] };
const latest = new Map();   // the data of the newest event of each kind
let events = null, lastEvent = 0;

const deliver = (data, handle) => handle(data)?.catch(failure => console.warn(failure));   // a later event repeats what failed

// Calls a function, which may be asynchronous, with the data of each event of a kind. It begins with the newest one, which can have come
// while the page loaded.
export function on(kind, handle) {
  handlers[kind].push(handle);
  if (latest.has(kind)) deliver(latest.get(kind), handle);
}

on("state", state => {
  setClock(state.time);
  showStatus("live", "live");
});
on("health", ({ reasons }) => {
  element("attention").hidden = reasons.length === 0;
  replace(element("reasons"), reasons.map(reason => make("li", null, reason)));
});
on("proposals", ids => {
  element("proposals").hidden = ids.length === 0;
  replace(element("proposal-ids"), ids.map(id => make("li", null, id)));
});
on("lost", why => showStatus("lost", `the node does not answer: ${why.reason}`));

// Connects while the page is visible. A browser keeps at most six connections to a host, and pages in other tabs need them too.
export function connect() {
  document.addEventListener("visibilitychange", () => document.hidden ? close() : open());
  if (!document.hidden) open();
  setInterval(() => {
    if (events && lastEvent && Date.now() - lastEvent > SilentAfter) showStatus("lost", "no updates for a while");
  }, 1000);
}

function open() {
  if (events) return;
  const source = events = new EventSource("live");
  for (const kind of Object.keys(handlers)) {
    source.addEventListener(kind, event => {
      lastEvent = Date.now();
      const data = JSON.parse(event.data);
      latest.set(kind, data);
      for (const handle of handlers[kind]) deliver(data, handle);
    });
  }

  // The browser reconnects after a lost connection, but not after a rejected one.
  source.onerror = () => {
    showStatus("lost", "connection lost, trying again");
    if (source.readyState !== EventSource.CLOSED) return;
    close();
    setTimeout(() => { if (!document.hidden) open(); }, RetryAfter);
  };
}

function close() {
  events?.close();
  events = null;
  lastEvent = 0;
}

export function showStatus(kind, words) {
  const shown = element("status");
  if (shown.textContent === words) return;
  shown.dataset.state = kind;
  shown.textContent = words;
}
