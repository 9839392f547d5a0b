// The part of the wallet with the address and with requests for payments, which follow the payment until it is final.
import { format } from "./addressText.js";
import { get } from "./api.js";
import { make, replace } from "./dom.js";
import { devnetKey } from "./keys.js";
import { on } from "./live.js";
import { send } from "./paying.js";
import { stateOf } from "./transaction.js";
import { bloom, symbol, UnitsPerBloom } from "./values.js";

const Gift = 5 * UnitsPerBloom;

export function receiving(address, isDevnet) {
  const result = make("div", { className: "result" });
  return make("section", null,
    make("h2", null, "Receive"),
    make("p", { className: "note" }, "Give this address to whoever wants to pay you."),
    make("p", { id: "address", className: "hash whole" }, format(address)),
    make("div", { className: "actions" }, copying(format(address)),
      isDevnet && make("button", { type: "button", id: "gift", onclick: event => send(event.target, result, devnetKey, () => [{ address, amount: Gift }]) }, `Get ${bloom(Gift)}`)),
    isDevnet && make("p", { className: "note" }, "Coins of the devnet have no value: everybody has the key that owns its rewards, and can take some."),
    result, requesting(address));
}

function copying(text) {
  const copy = make("button", { type: "button", onclick: async () => {
    await navigator.clipboard.writeText(text);
    copy.textContent = "Copied";
  } }, "Copy");
  return copy;
}

function requesting(address) {
  const amount = make("input", { id: "asked", inputMode: "decimal", autocomplete: "off", placeholder: "12.5" });
  const reference = make("input", { id: "purpose", autocomplete: "off", placeholder: "INV-42" }), result = make("div", { className: "result" });
  let awaited;
  on("payments", () => awaited?.());
  on("blocks", () => awaited?.());
  return make("details", null, make("summary", null, "Ask for a payment"),
    make("form", { id: "request", onsubmit: async event => {
      event.preventDefault();
      awaited = undefined;
      try {
        const request = await get(`payment-request?${new URLSearchParams({ to: address, amount: amount.value, reference: reference.value })}`);
        const link = new URL(`wallet#${request.link}`, document.baseURI).href, state = make("p", { className: "state open", role: "status" }, "Not paid yet.");
        const paid = await waitFor(request);
        replace(result, [
          make("p", { className: "note" }, "Send this link to the payer, or show the code. It opens the wallet with everything filled in; bloom pay takes it too."),
          make("a", { id: "link", href: link, className: "hash whole" }, link), make("div", { className: "actions" }, copying(link)),
          make("img", { className: "code", alt: "QR code of the link", src: `api/v1/payment-request/qr?link=${encodeURIComponent(link)}` }), state]);
        awaited = async () => {
          const txid = await paid();
          if (!txid || !state.isConnected) return;
          awaited = undefined;
          state.replaceWith(make("p", null, "Paid."), stateOf(txid, await get(`transactions/${txid}`)));
        };
      } catch (failure) {
        replace(result, [make("p", { className: "fault", role: "alert" }, failure.message)]);
      }
    } },
    make("label", null, `Amount in ${symbol}; without one, the payer chooses`, amount),
    make("label", null, "Reference: what the payment is for. Everybody can read it.", reference), make("button", null, "Make a link")), result);
}

// Returns a function that finds the payment of a request among those that have arrived since.
async function waitFor({ address, amount = 0, reference }) {
  const read = async () => (await get(`addresses/${address}/history?limit=25`)).transactions;
  const earlier = new Set((await read()).map(payment => payment.txid));
  return async () => (await read()).find(({ txid, received, sent, references }) =>
    !earlier.has(txid) && sent === 0 && received >= amount && (reference === undefined || references?.includes(reference)))?.txid;
}
