// Paying for the cart of the page Sell.
import { salesPath } from "./booking/cart.mjs";
import { api, button, complain, figure, fill, h, isZero, newest, numbers, say, withCurrency } from "./till.js";
import { ask, quiet } from "./till.input.js";
import { moneyOf, sell, tellNotBooked } from "./till.acts.js";
import { chooseCustomer, creditOf } from "./till.customer.js";
import { rememberTotal } from "./till.unusual.js";
import { cart, showCart } from "./till.cart.js";

// pay asks for the payments and books the sale, until that is done or the cashier leaves. A refusal keeps the cart.
export async function pay() {
  if (!cart.priced) return cart.reprice(); // the cashier must see a total first
  cart.showTotal();
  const paying = { parts: [], way: "cash", amount: "", customer: null };
  for (let fault = null; cart.priced && await askPayment(paying, fault);) {
    try {
      rememberTotal(await sell(cart, paymentOf(paying)));
      return complain(null);
    } catch (refused) {
      await quiet();
      if (refused.code === "id_reused") return tellNotBooked(refused);
      fault = refused.code === "total_changed" ? null : payFault(paying, refused);
      if (refused.code === "scanned") paying.amount = "";
      if (!fault && !await acceptNewTotal()) return;
    }
  }
}

const onAccount = (p) => p.way === "account";

// On account, the typed amount is the cash that is paid now, and the customer owes all the rest.
function paymentsOf(p) {
  if (!onAccount(p)) return [...p.parts, { way: p.way, amount: p.amount }];
  return [...p.parts, ...(p.amount ? [{ way: "cash", amount: p.amount }] : []), { way: "account" }];
}
const payFault = (p, refused) => onAccount(p) && refused.code === "overpaid" ? new Error(say("till.pay.nothing_owed")) : refused;

const paymentOf = (p) => ({ payments: paymentsOf(p), customer_id: onAccount(p) ? p.customer?.customer_id : undefined });

async function acceptNewTotal() {
  const was = cart.priced.total;
  await cart.reprice();
  showCart();
  await quiet();
  return cart.priced && ask({
    id: "new-total", title: say("till.pay.new_total"), ok: say("till.pay.go_on"),
    lead: say("till.pay.new_total_text", { Was: figure(was), Now: figure(cart.priced.total) }),
  });
}

// notesFor are the next three banknotes above a total.
const notesFor = (total) => [1, 10, 100, 1000, 10000, 100000].flatMap((n) => [n, 2 * n, 5 * n]).filter((n) => n >= 5 && n > Number(total)).slice(0, 3).map(String);

function askPayment(p, fault) {
  const { total, currency } = cart.priced;
  const outcome = h("div", { id: "outcome", role: "status" }), parts = h("div", { class: "parts" }), notes = h("div", { class: "notes" });
  let form;
  const setWay = (way) => {
    form.elements.way.value = way;
    form.dispatchEvent(new Event("input"));
  };
  const set = (amount, way = p.way) => {
    form.elements.amount.value = numbers.decimal(amount);
    setWay(way);
  };
  const split = button(say("till.pay.split"), () => {
    p.parts.push({ way: p.way, amount: p.amount });
    set("", p.way === "cash" ? "card" : "cash");
  }, { id: "split", key: "F4", hidden: true });
  const customer = button("", pickCustomer, { id: "customer", key: "F8" });
  async function pickCustomer() {
    p.customer = await chooseCustomer() ?? p.customer;
    setWay(p.customer ? p.way : "cash");
  }
  async function preview() {
    p.amount = numbers.readAmount(form.elements.amount.value); // if this asks a question, so does the form when it is sent
    return api.preview(salesPath, { ...cart.saleRequest(), ...paymentOf(p) });
  }
  const reckon = newest(preview, (entry) => fill(outcome, moneyOf(entry)), (refused) => {
    const { message } = payFault(p, refused);
    fill(outcome, message !== form.querySelector(".wrong").textContent && h("p", { class: "due" }, message));
    split.hidden = refused.code !== "short" || isZero(p.amount);
  });
  function onInput(values, its) {
    form = its;
    p.way = values.way;
    split.hidden = true;
    const field = form.elements.amount, whole = p.parts.length ? say("till.pay.rest") : say("till.pay.exact");
    field.previousElementSibling.textContent = onAccount(p) ? say("till.pay.paid_now") : say("till.pay.amount");
    field.placeholder = onAccount(p) ? say("till.pay.nothing") : whole;
    fill(notes, p.way === "cash" && notesFor(total).map((n) => button(figure(n), () => set(n), { tabindex: "-1" })));
    fill(parts, p.parts.map((part, i) => button(`${say("till.way." + part.way)} ${figure(part.amount)} ✕`, () => p.parts.splice(i, 1) && setWay(p.way))));
    customer.hidden = !onAccount(p) || !p.customer;
    if (p.customer) fill(customer, h("b", {}, p.customer.name), h("span", {}, creditOf(p.customer)));
    if (onAccount(p) && !p.customer) pickCustomer();
    else reckon();
  }
  return ask({
    id: "payment", title: say("till.pay.title", { Total: withCurrency(total, currency) }), ok: say("till.pay.book"), books: true, fault, onInput,
    submit: (values) => Object.assign(p, values),
    fields: [
      { name: "way", label: say("till.pay.way"), value: p.way, choices: ["cash", "card", "transfer", "account"].map((way) => [way, say("till.way." + way)]) },
      { name: "amount", label: say("till.pay.amount"), value: p.amount, money: true },
    ],
    extra: [notes, parts, customer, outcome, split, cart.warnings.filter((w) => w.code).map((w) => h("p", { class: "due left-out" }, w.text))],
  }).finally(reckon.drop);
}
