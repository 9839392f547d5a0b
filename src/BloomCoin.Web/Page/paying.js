// The part of the wallet that pays one or several payees. The node reads what is typed, by the same rules as the command bloom pay.
import { get, post } from "./api.js";
import { make, replace } from "./dom.js";
import { pay } from "./payment.js";
import { stateOf } from "./transaction.js";
import { bloom, coins, number, symbol, transactionLink } from "./values.js";

const Attempts = 3, LongestPause = 500;

const pause = milliseconds => new Promise(resume => setTimeout(resume, milliseconds));

export const passwordInput = id => make("input", { type: "password", id, required: true, autocomplete: "off" });

export function paying(key) {
  const password = key.unlock && passwordInput("unlock"), signer = () => key.unlock ? key.unlock(password.value) : key;
  const to = make("input", { id: "to", required: true, autocomplete: "off", spellcheck: false, autocapitalize: "off" });
  const amount = make("input", { id: "amount", required: true, inputMode: "decimal", autocomplete: "off", placeholder: "1.5" });
  const reference = make("input", { id: "reference", autocomplete: "off", placeholder: "INV-42" });
  const button = make("button", { className: "primary" }, "Pay"), result = make("div", { className: "result" });
  const read = more => get(`payment-request?${new URLSearchParams({ to: to.value, ...more })}`);

  // Shows what a payment link asks for as soon as it is there.
  const readLink = async () => {
    const typed = to.value;
    if (!/bloom:/i.test(typed)) return;
    replace(result, []);
    try {
      const wanted = await read();
      if (typed !== to.value) return;
      if (wanted.amount !== undefined) amount.value = coins(wanted.amount);
      if (wanted.reference !== undefined) reference.value = wanted.reference;
    } catch (failure) {
      showFaults(result, [failure.message]);
    }
  };
  const open = () => {
    to.value = location.hash.slice(1);
    return readLink();
  };
  to.oninput = readLink;
  addEventListener("hashchange", open);
  open();

  return make("section", null, make("h2", null, "Pay"),
    make("p", { className: "note" }, `A payment cannot be taken back. Its fee is about 0.000002 ${symbol}.`),
    make("form", { id: "pay", onsubmit: async event => {
      event.preventDefault();
      const isPaid = await send(button, result, signer, async () => (await read({ amount: amount.value, reference: reference.value })).outputs);
      if (!isPaid) return;
      event.target.reset();
      history.replaceState(null, "", location.pathname);   // otherwise the next reload would fill in the same payment
    } },
    make("label", null, "To an address or a payment link", to),
    make("label", null, `Amount in ${symbol}`, amount),
    make("label", null, "Reference, if you like: what the payment is for. Everybody can read it.", reference),
    password && make("label", null, "Password of your key", password), button), result, payingMany(key));
}

function payingMany(key) {
  const password = key.unlock && passwordInput("unlock-many"), signer = () => key.unlock ? key.unlock(password.value) : key;
  const table = make("textarea", { id: "payees", rows: 5, required: true, spellcheck: false, placeholder: "address\tamount\treference" }), result = make("div", { className: "result" });
  return make("details", null, make("summary", null, "Pay several at once"),
    make("form", { id: "pay-many", onsubmit: async event => {
      event.preventDefault();
      try {
        const { count, amount, outputs, faults, repeated } = await post("payees", { table: table.value });
        const button = make("button", { type: "button", className: "primary", onclick: () => send(button, made, signer, () => outputs) }, `Pay ${bloom(amount)}`), made = make("div", { className: "result" });
        if (faults.length > 0) return showFaults(result, faults);
        replace(result, [make("p", null, `${number(count)} ${count === 1 ? "payee gets" : "payees get"} ${bloom(amount)} in one payment.`), ...repeated.map(line => make("p", { className: "note" }, line)), button, made]);
      } catch (failure) {
        showFaults(result, [failure.message]);
      }
    } }, make("label", null, "Copy the cells of a spreadsheet, with a row that names the columns address, amount and reference", table),
    password && make("label", null, "Password of your key", password), make("button", null, "Check")), result);
}

const showFaults = (result, faults) => replace(result, faults.map(fault => make("p", { className: "fault", role: "alert" }, fault)));

// Pays, and shows what becomes of the payment. Gets the key and the outputs from functions. Returns whether the node has accepted the payment.
export async function send(button, result, signer, prepare) {
  button.disabled = true;
  replace(result, []);
  try {
    const outputs = await prepare(), { txid, height } = await payUntilAccepted(await signer(), outputs);
    const found = height === undefined ? {} : await get(`transactions/${txid}`);
    replace(result, [make("p", null, `${bloom(outputs.reduce((sum, output) => sum + output.amount, 0))} sent: `, transactionLink(txid)), stateOf(txid, found)]);
    return true;
  } catch (failure) {
    showFaults(result, [failure.message]);
    return false;
  } finally {
    button.disabled = false;
  }
}

// Pays. If another payment of the key has just spent the same coins, pays with what is left.
async function payUntilAccepted(key, outputs) {
  while (true) {
    try {
      return await submit(await pay(key, outputs));
    } catch (failure) {
      if (!["Conflict", "NotRelayed"].includes(failure.outcome)) throw failure;
      await pause(Math.random() * LongestPause);
    }
  }
}

// Submits a payment, again if the answer is lost: the node knows it then. To build another payment could pay twice.
async function submit(hex) {
  for (let attempt = 1; ; attempt++) {
    try {
      return await post("transactions", { hex });
    } catch (failure) {
      if (failure.status !== undefined) throw failure;
      if (attempt === Attempts) throw new Error("The node does not answer, but may have accepted the payment. Look at the history before you pay again.");
      await pause(1000);
    }
  }
}
