// Customers at the till: choosing one, and adding one.
import { api, figure, isZero, say, till } from "./till.js";
import { ask, choose } from "./till.input.js";

// chooseCustomer returns a customer of the book, who may be a new one, or null.
export const chooseCustomer = () => choose({
  title: say("till.customer.title"), label: say("till.customer.find"), none: say("till.customer.none"), noneAtAll: say("till.customer.none_yet"),
  find: (q) => findCustomers({ q }), another: { label: say("till.customer.new"), make: addCustomer },
});
export const chooseDebtor = () => choose({
  title: say("till.customer.title"), label: say("till.customer.find"), none: say("till.customer.none_owes"),
  find: (q) => findCustomers({ q, balance: "open" }),
});
const findCustomers = async (query) => (await api.read("/api/till/customers", query)).items.map((c) => ({ value: c, label: c.name, detail: creditOf(c) }));

export function creditOf(c) {
  const balance = c.balance.startsWith("-") ? say("till.customer.in_favour", { Amount: figure(c.balance.slice(1)) }) : say("till.customer.owes", { Amount: figure(c.balance) });
  const credit = c.available ? say("till.customer.credit", { Limit: figure(c.limit), Left: figure(c.available) }) : say("till.customer.no_limit");
  return balance + " · " + credit;
}

// addCustomer returns a new customer, or null. Only the owner is asked for money: the server takes none from a cashier.
export async function addCustomer(name = "") {
  const usualLimit = (await api.read("/api/till")).new_customer_limit, isOwner = "operates" in till.dataset;
  const ownersFields = [
    { name: "limit", label: say("till.customer.limit"), value: isZero(usualLimit) ? "" : usualLimit, money: true, need: true },
    { name: "debt", label: say("till.customer.debt"), hint: "0", money: true },
  ];
  const cashiersLead = isZero(usualLimit) ? say("till.customer.gets_no_credit") : say("till.customer.gets_limit", { Limit: figure(usualLimit) });
  return ask({
    id: "new-customer", title: say("till.customer.new"), lead: !isOwner && cashiersLead, ok: say("till.customer.add"), books: true,
    fields: [{ name: "name", label: say("till.customer.find"), value: name, need: true, most: 100 }, ...(isOwner ? ownersFields : [])],
    submit: (v) => api.call("POST", "/api/till/customers", JSON.stringify({ ...v, note: say("till.customer.old_debt") })),
  });
}
