// The forms of the wallet for one or several payees. The node reads what is typed, by the rules of the command bloom pay, and the checkout
// pays it.
import { get, post } from "./api.js";
import { hasLetters, refuseUnchecked, uncheckedBox } from "./checkLetters.js";
import { orderOf } from "./checkout.js";
import { lookUp } from "./claims.js";
import { make, replace } from "./dom.js";
import { digestOf, idOf, nameOf, parseId } from "./marks.js";
import { fault } from "./screen.js";
import { coins, parseAmount, symbol } from "./values.js";

// Gets a function that opens the checkout with an order, and with notes about it.
export function paying(checkOut, payer) {
  const to = make("input", { id: "to", required: true, autocomplete: "off", spellcheck: false, autocapitalize: "off" });
  const amount = make("input", { id: "amount", required: true, inputMode: "decimal", autocomplete: "off", placeholder: "1.5" });
  const all = make("button", { type: "button", id: "all", onclick: () => amount.value = "all" }, "All");
  const reference = make("input", { id: "reference", autocomplete: "off", placeholder: "INV-42" });
  const result = make("div", { className: "result" }), letters = demandingLetters("unchecked", to, payer);
  const read = more => get(`payment-request?${new URLSearchParams({ to: to.value, ...more })}`);

  // A payment link fills in what it has, and takes only those values along when it is replaced.
  let filled = [];
  to.oninput = async () => {
    const typed = to.value;
    for (const [field, value] of filled) if (field.value === value) field.value = "";
    filled = [];
    replace(result, []);
    if (!/bloom:/i.test(typed)) return;
    try {
      const wanted = await read();
      if (typed !== to.value) return;
      filled = [[amount, wanted.amount && coins(wanted.amount)], [reference, wanted.reference]].filter(([, value]) => value);
      for (const [field, value] of filled) field.value = value;
    } catch (failure) {
      if (typed === to.value) replace(result, [fault(failure.message)]);
    }
  };

  const readOrder = async () => {
    const isAll = amount.value.trim().toLowerCase() === "all";
    const asked = await read();
    if (isAll && asked.amount !== undefined) throw new Error("The link asks for an amount of its own.");
    const typed = await read({ amount: isAll ? coins(1) : parseAmount(amount.value), reference: reference.value });
    const query = new URLSearchParams(/^[^#]*?\?([^#]*)#/.exec(to.value)?.[1]);   // of a pasted link to the checkout
    return letters.check({ ...orderOf(typed, asked, name => query.get(name)), isAll });
  };
  return make("section", null, make("h2", null, "Pay"),
    make("form", { id: "pay", onsubmit: submitting(result, async () => checkOut(await readOrder())) },
      make("label", null, "To an address or a payment link", to),
      make("div", { className: "beside" }, make("label", null, `Amount in ${symbol}`, amount), all),
      make("label", null, "What for, if you like. Everybody can read it.", reference),
      letters.label, make("button", { className: "primary" }, "Continue")),
    result, payingMany(checkOut, payer));
}

function payingMany(checkOut, payer) {
  const table = make("textarea", { id: "payees", rows: 5, required: true, spellcheck: false, placeholder: "address\tamount\treference" });
  const name = make("input", { id: "table-name", autocomplete: "off", autocapitalize: "off", placeholder: "Salaries 2027-01" });
  const fields = ["address-column", "amount-column", "ignored-columns"].map(id => make("input", { id, autocomplete: "off" }));
  const choice = make("div", { id: "columns", className: "beside", hidden: true },
    ["Column of addresses", "Column of amounts", "Columns to ignore"].map((label, i) => make("label", null, label, fields[i])));
  const request = () => {
    const [address, amount, ignored] = fields.map(field => field.value.trim() || undefined);
    return { table: table.value, address_column: address, amount_column: amount, ignored_columns: ignored?.split(/\s*,\s*/) };
  };

  const letters = demandingLetters("unchecked-table", table, payer);

  // A choice of columns holds only for the table for which it was made.
  table.oninput = () => fields.forEach(field => field.value = "");
  const result = make("div", { className: "result" }), check = async () => {
    const sent = request(), { payees, outputs, faults, repeated, columns, ignored = [] } = await post("payees", sent);
    if (JSON.stringify(sent) !== JSON.stringify(request())) return;
    if (faults.length > 0) choice.hidden = false;
    if (faults.length > 0) return replace(result, faults.map(fault));
    const order = await letters.check({ payees, outputs, isTable: true, id: parseId(name.value) });
    await checkOut(order, make("ul", { className: "plain notes" },
      columns && make("li", null, `Read: ${columns}`),
      ignored.map(line => make("li", null, "Not part of the payment: ", make("bdi", null, line))),
      repeated.map(line => make("li", { className: "warning" }, `Check: ${line}`))));
  };
  return make("details", null, make("summary", null, "Pay several at once"),
    make("form", { id: "pay-many", onsubmit: submitting(result, check) },
      make("label", null, "Copy the cells of a spreadsheet, with the columns address, amount and reference", table),
      make("label", null, "A name for this payment. Each name is paid once.", name),
      choice, letters.label, make("button", null, "Check")),
    result);
}

// Returns the check of the addresses that an order has from a field, and the tick box that appears with its refusal.
function demandingLetters(id, field, payer) {
  const { box, label } = uncheckedBox(id);
  label.hidden = true;
  field.addEventListener("input", () => [box.checked, label.hidden] = [false, true]);   // a tick holds only for its text
  const check = async order => {
    const payees = order.payees.map(payee => ({ ...payee, isUnchecked: !hasLetters(field.value, payee.address) }));
    const unchecked = payees.filter(payee => payee.isUnchecked).map(payee => payee.address);
    if (unchecked.length === 0 || box.checked || await hasBegun(payer, order)) return { ...order, payees };
    label.hidden = false;
    throw new Error(refuseUnchecked(unchecked));
  };
  return { label, check };
}

// Returns whether exactly this table was begun under its name, so that entering it only continues it.
async function hasBegun(payer, order) {
  if (!order.isTable) return false;
  const [name, digest] = [await nameOf(order.id ?? await idOf(order)), await digestOf(order)];
  return (await lookUp(payer, [name])).claims.some(claim => claim.name === name && claim.digest === digest);
}

// Returns the handler of a form, which runs once at a time and shows what fails.
function submitting(result, work) {
  let isBusy = false;
  return async event => {
    event.preventDefault();
    if (isBusy) return;
    isBusy = true;
    replace(result, []);
    try {
      await work();
    } catch (failure) {
      replace(result, [fault(failure.message)]);
    } finally {
      isBusy = false;
    }
  };
}
