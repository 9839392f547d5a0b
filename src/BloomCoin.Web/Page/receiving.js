// The part of the wallet with the address, the coins of the devnet, and refunds.
import { format } from "./addressText.js";
import { make, replace } from "./dom.js";
import { devnetKey } from "./keys.js";
import { send } from "./order.js";
import { copyButton, fault, paymentCode } from "./screen.js";
import { refundReference } from "./tally.js";
import { bloom, coins, network, UnitsPerBloom } from "./values.js";

const Gift = 5 * UnitsPerBloom;

export function receiving(address, ...actions) {
  const result = make("div", { className: "result" }), hasGifts = document.documentElement.dataset.gifts === "true", code = make("div");
  return make("div", { className: "receiving" },
    make("h2", null, "Receive"),
    make("p", { className: "note" }, "Give this address to whoever wants to pay you."),
    make("p", { id: "address", className: "hash whole" }, format(address)),
    make("div", { className: "actions" }, copyButton("Copy", format(address)),
      make("button", { type: "button", onclick: () => replace(code, code.firstChild ? [] : paymentCode(`bloom:${format(address)}`)) },
        "QR code"),
      hasGifts && make("button",
        { type: "button", id: "gift", onclick: event => give(address, event.target, result) }, `Get ${bloom(Gift)}`),
      ...actions),
    code,
    hasGifts && make("p", { className: "note" }, network === "devnet"
      ? "Coins of the devnet have no value: everybody has the key that owns its rewards."
      : "These coins are for trying things out. They come from the devnet's key, which everybody has."),
    result);
}

async function give(address, button, result) {
  const state = make("p", { className: "state open", role: "status" }, `${bloom(Gift)} are on their way.`);
  const outputs = [{ address, amount: Gift }];
  button.disabled = true;
  replace(result, [state]);
  try {
    const key = await devnetKey();
    await send({ id: crypto.randomUUID(), payer: key.address, order: { payees: outputs, outputs }, amount: Gift }, { signer: key });
    [state.className, state.textContent] = ["state final", `${bloom(Gift)} have arrived, and are final.`];
  } catch (failure) {
    replace(result, [fault(failure.message)]);
  } finally {
    button.disabled = false;
  }
}

// A refund is an ordinary payment link. The checkout pays it only if no other refund of the payment has come between, and then leads back
// to the till's request, if there is one.
export function refundButton(label, payment, amount, tillRequest) {
  const { payer, output, refunded = 0 } = payment;
  const link = `bloom:${format(payer)}?reference=${encodeURIComponent(refundReference(output))}&amount=${coins(amount)}`;
  const query = new URLSearchParams({ refunded, ...tillRequest && { till: tillRequest } });
  return make("a", { className: "button refund", href: `wallet?${query}#${link}` }, label);
}
