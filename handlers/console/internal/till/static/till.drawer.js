// The page Drawer. It shows no sum of an open drawer: the expected cash is told only by the closing, after the count.
import { api, button, byId, complain, figure, fill, h, isZero, moment, say, tillName } from "./till.js";
import { ask } from "./till.input.js";
import { book, booking, moneyOf, nameOf, openTill, paperLink, sums } from "./till.acts.js";
import { addCustomer, chooseDebtor, creditOf } from "./till.customer.js";

// act asks for the amount of an act, and books it.
async function act(form, path, request) {
  if (await ask({ id: "act", ok: say("till.drawer.book"), books: true, ...form, submit: (values) => book(path, { ...request, ...values }) })) await refresh();
}
const amountField = (label = say("till.drawer.amount"), value) => ({ name: "amount", label, value, number: true, need: true });

const moveCash = (kind) => act({
  title: say("till.kind." + kind), lead: kind === "float" && say("till.drawer.float_lead"),
  fields: kind === "float" ? [amountField()] : [amountField(), { name: "note", label: say("till.drawer.reason"), need: true }],
}, "/api/till/drawer", { kind });

const closeDrawer = ({ currency }) => act({
  title: say("till.kind.closing"), lead: say("till.drawer.close_lead"), ok: say("till.drawer.close"),
  fields: [amountField(say("till.drawer.counted", { Currency: currency })), { name: "note", label: say("till.drawer.note") }],
}, "/api/till/drawer", { kind: "closing", currency });

async function takePayment() {
  const c = await chooseDebtor();
  if (!c) return;
  await act({
    title: say("till.drawer.payment_of", { Name: c.name }), lead: creditOf(c),
    fields: [
      amountField(undefined, c.balance.startsWith("-") ? "" : c.balance),
      { name: "way", label: say("till.pay.way"), value: "cash", choices: ["cash", "card", "transfer"].map((way) => [way, say("till.way." + way)]) },
    ],
    extra: h("p", {}, h("a", { class: "button", href: "/till/account/" + encodeURIComponent(c.customer_id), "data-print": true }, say("till.drawer.print_account"))),
  }, "/api/till/payments", { customer_id: c.customer_id });
}

let cashStep = "0";
const setRounding = () => ask({
  id: "rounding", title: say("till.drawer.rounding_title"), lead: say("till.drawer.rounding_lead"),
  fields: [{ name: "cash_step", label: say("till.drawer.step"), value: cashStep, number: true, need: true }],
  submit: (values) => api.call("PUT", "/api/till", JSON.stringify(values)),
}).then(refresh);

async function newCustomer() {
  const c = await addCustomer();
  if (c) byId("added").textContent = say("till.customer.added", { Name: c.name }) + " " + creditOf(c);
}

let newCustomerLimit = "0";
const setNewCustomerLimit = () => ask({
  id: "new-limit", title: say("till.drawer.new_limit_title"), lead: say("till.drawer.new_limit_lead"),
  fields: [{ name: "limit", label: say("till.customer.limit"), value: newCustomerLimit, number: true, need: true }],
  submit: (values) => api.call("PUT", "/api/till/new-customers", JSON.stringify(values)),
}).then(refresh);

// sumsTable has a row for each kind of act, and a column for each way of payment that was used.
function sumsTable(all) {
  const ways = ["cash", "card", "transfer", "account"].filter((way) => all.some((s) => s.way === way));
  const cell = (kind, way) => {
    const sum = all.find((s) => s.kind === kind && s.way === way);
    return h("td", { class: "num" }, sum && (["return", "unpayment", "out"].includes(kind) ? "−" : "") + figure(sum.amount));
  };
  return h("div", { class: "wide", tabindex: "0" }, h("table", {},
    h("thead", {}, h("tr", {}, h("td"), ways.map((way) => h("th", { class: "num", scope: "col" }, say("till.way." + way))))),
    h("tbody", {}, all.filter((s) => !s.way).map((s) => h("tr", {}, h("th", { scope: "row" }, `${say("till.kind." + s.kind)} (${s.count})`), ways.map((way) => cell(s.kind, way)))))));
}

function closingRow(e) {
  const { sums: all, rounding, difference, opened_at } = e.closing;
  const verdict = isZero(difference) ? say("till.drawer.right") : difference.startsWith("-") ? say("till.drawer.short", { Amount: figure(difference.slice(1)) }) : say("till.drawer.over", { Amount: figure(difference) });
  return h("details", { class: "card", open: e.number === booking.last?.number },
    h("summary", {}, h("b", {}, e.number), " · ", [say("till.name.is", { Name: e.till }), moment(e.at), e.who].filter(Boolean).join(" · "), " ",
      h("span", { class: isZero(difference) ? "chip level-ok" : "chip level-warning" }, verdict),
      e.closing.expected.startsWith("-") && [" ", h("span", { class: "chip level-warning" }, say("till.drawer.closed_below_zero"))]),
    h("p", { class: "quiet" }, say("till.drawer.opened", { When: moment(opened_at) }), e.note && " · " + e.note),
    sumsTable(all), !isZero(rounding) && sums([[say("till.rounding"), rounding]]), moneyOf(e), h("p", {}, paperLink(e.number, say("till.print_again"))));
}

async function showClosings(cursor = "") {
  const { items, next } = await api.read("/api/till/journal", { kind: "closing", limit: 10, cursor });
  const list = byId("closings");
  fill(list, cursor && [...list.querySelectorAll("details")], items.map(closingRow), !cursor && !items.length && h("p", { class: "quiet" }, say("till.drawer.no_closings")),
    next && button(say("till.show_more"), () => showClosings(next).catch(complain)));
}

// showActs lists what was booked on this page since the drawers were opened.
async function showActs(drawers) {
  const pages = await Promise.all(drawers.flatMap((d) => ["float", "in", "out", "payment"].map((kind) => api.read("/api/till/journal", { drawer: d.id, kind, limit: 20 }))));
  const acts = pages.flatMap((p) => p.items).sort((a, b) => b.seq - a.seq).slice(0, 20);
  byId("acts").hidden = !acts.length;
  fill(byId("acts").querySelector("ul"), acts.map((e) => h("li", {},
    h("span", { class: "what" }, h("b", {}, nameOf(e)), h("small", {}, [moment(e.at), e.who, e.customer_id, e.note].filter(Boolean).join(" · "))),
    h("b", { class: "num" }, (e.kind === "out" ? "−" : "") + figure(e.total)), paperLink(e.number))));
}

async function refresh() {
  try {
    const state = await api.read("/api/till"), mine = state.drawers.filter((d) => d.till === tillName()), others = state.drawers.filter((d) => !mine.includes(d));
    cashStep = state.cash_step;
    byId("state").textContent = (mine.length ? say("till.drawer.opened", { When: moment(mine[0].opened_at) }) : say("till.drawer.closed")) +
      (others.length ? " · " + say("till.drawer.others", { Names: [...new Set(others.map((d) => d.till))].join(", ") }) : "");
    fill(byId("below-zero"), state.drawers.filter((d) => d.below_zero).map((d) => h("p", { class: "due" }, say("till.drawer.below_zero", { Name: d.till }))));
    newCustomerLimit = state.new_customer_limit;
    byId("usual-limit").textContent = say("till.drawer.new_limit", { Limit: figure(newCustomerLimit) });
    byId("float").classList.toggle("primary", !mine.length);
    fill(byId("close"), mine.map((d) => button(say("till.drawer.close") + (mine.length > 1 ? ` (${d.currency})` : ""), () => closeDrawer(d), { class: "primary" })));
    byId("step").textContent = isZero(cashStep) ? say("till.drawer.not_rounded") : say("till.drawer.rounded", { Step: figure(cashStep) });
    await Promise.all([showActs(mine), showClosings()]);
  } catch (fault) {
    complain(fault);
  }
}

for (const kind of ["float", "in", "out"]) byId(kind).addEventListener("click", () => moveCash(kind));
byId("take-payment").addEventListener("click", takePayment);
byId("add-customer").addEventListener("click", () => newCustomer().catch(complain));
byId("set-new-limit")?.addEventListener("click", setNewCustomerLimit);
byId("set-rounding")?.addEventListener("click", setRounding);
openTill(refresh);
