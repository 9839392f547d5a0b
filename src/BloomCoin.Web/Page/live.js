// The node's live updates, which arrive as server-sent events.
import { element, make, replace } from "./dom.js";
import { genesis } from "./url.js";
import { setClock } from "./values.js";

// In milliseconds. The node sends several events a second, so a connection that is silent for long has died.
const RetryAfter = 2000, DeadAfter = 20_000;

const Kinds = ["hello", "state", "blocks", "payments", "peers", "health", "cluster", "proposals", "vitals", "lost"];

// Beside the node's events there are "disconnected", and "resumed" when the page is visible again.
const handlers = Object.fromEntries([...Kinds, "disconnected", "resumed"].map(kind => [kind, []]));
const latest = new Map();   // the data of the newest event of each kind
let events = null, lastEvent = 0;

const deliver = (data, handle) => handle(data)?.catch(failure => console.warn(failure));   // a later event repeats what failed

// Calls a function, which may be asynchronous, with the data of each event of a kind. It begins with the newest one, which can have come
// while the page loaded.
export function on(kind, handle) {
  handlers[kind].push(handle);
  if (latest.has(kind)) deliver(latest.get(kind), handle);
}

function publish(kind, data) {
  latest.set(kind, data);
  for (const handle of handlers[kind]) deliver(data, handle);
}

on("state", state => setClock(state.time));
on("proposals", ids => {
  element("proposals").hidden = ids.length === 0;
  replace(element("proposal-ids"), ids.map(id => make("li", null, id)));
});

// Connects while the page is visible. A browser keeps at most six connections to a host, and pages in other tabs need them too.
export function connect() {
  document.addEventListener("visibilitychange", () => {
    if (document.hidden) return close();
    publish("resumed");
    open();
  });
  if (!document.hidden) open();
  setInterval(() => { if (events && Date.now() - lastEvent > DeadAfter) reconnect(); }, 1000);
}

function open() {
  if (events) return;
  const source = events = new EventSource("live");
  lastEvent = Date.now();
  for (const kind of Kinds) {
    source.addEventListener(kind, event => {
      lastEvent = Date.now();
      const data = JSON.parse(event.data);

      // Each connection begins with the greeting. Another network's node may have got the address of this page.
      if (kind === "hello" && (data.genesis ?? genesis) !== genesis) reconnect();
      else if (events === source) publish(kind, data);
    });
  }

  // The browser reconnects after a lost connection, but not after a rejected one.
  source.onerror = () => source.readyState === EventSource.CLOSED ? reconnect() : publish("disconnected");
}

function reconnect() {
  close();
  publish("disconnected");
  setTimeout(() => { if (!document.hidden) open(); }, RetryAfter);
}

function close() {
  events?.close();
  events = null;
}

export function showStatus(kind, words) {
  const shown = element("status");
  if (shown.textContent === words) return;
  shown.dataset.state = kind;
  shown.textContent = words;
}
