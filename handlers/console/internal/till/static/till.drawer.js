// The page Drawer. It shows no sum of an open drawer: the expected cash is told only by the closing, after the count.
import { api, button, byId, complain, figure, fill, h, isZero, moment, say, till, tillName } from "./till.js";
import { ask } from "./till.input.js";
import { book, booking, moneyOf, nameOf, openTill, paperLink, sums, voids } from "./till.acts.js";
import { atFirst, current, personName } from "./till.cash.js";
import { correct } from "./till.correct.js";
import { bookCount, openToCount } from "./till.count.js";
import { addCustomer, chooseDebtor, creditOf } from "./till.customer.js";

// act asks for the amount of an act, and books it.
async function act(form, path, request) {
  const isCount = request.kind === "float" || request.kind === "closing";
  const submit = (values) => isCount ? bookCount({ ...request, ...values }) : book(path, { ...request, ...values });
  if (await ask({ id: "act", ok: say("till.drawer.book"), books: true, ...form, submit })) await refresh();
}
const amountField = (label = say("till.drawer.amount"), value) => ({ name: "amount", label, value, money: true, need: true });

const moveCash = (kind) => kind === "float" ? bookFloat() : act({
  title: say("till.kind." + kind), fields: [amountField(), { name: "note", label: say("till.drawer.reason"), need: true }],
}, "/api/till/drawer", { kind });

let addsFloat = false; // the shift has begun with the cash that the last closing left

const bookFloat = () => act({
  title: say("till.kind.float"), lead: addsFloat ? say("till.drawer.float_adds") : say("till.drawer.float_lead"),
  fields: [amountField()], extra: openToCount(),
}, "/api/till/drawer", { kind: "float" });

const closeDrawer = ({ currency }) => act({
  title: say("till.kind.closing"), lead: say("till.drawer.close_lead"), ok: say("till.drawer.close"),
  fields: [
    amountField(say("till.drawer.counted", { Currency: currency })),
    { name: "stays", label: say("till.cash.stays_field"), money: true, need: true },
    { name: "note", label: say("till.drawer.note") },
  ],
  extra: [openToCount(currency), voids.openCarts > 0 && h("p", { class: "due" }, say("till.cash.open_carts", { N: voids.openCarts }))],
}, "/api/till/drawer", { kind: "closing", currency });

const openDrawer = () => act({
  title: say("till.printer.open_drawer"), lead: say("till.printer.open_lead"), ok: say("till.printer.open_drawer"),
  fields: [{ name: "note", label: say("till.drawer.note") }],
}, "/api/till/drawer", { kind: "no_sale" });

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
  fields: [{ name: "cash_step", label: say("till.drawer.step"), value: cashStep, money: true, need: true }],
  submit: (values) => api.call("PUT", "/api/till", JSON.stringify(values)),
}).then(refresh);

async function newCustomer() {
  const c = await addCustomer();
  if (c) byId("added").textContent = say("till.customer.added", { Name: c.name }) + " " + creditOf(c);
}

let newCustomerLimit = "0";
const setNewCustomerLimit = () => ask({
  id: "new-limit", title: say("till.drawer.new_limit_title"), lead: say("till.drawer.new_limit_lead"),
  fields: [{ name: "limit", label: say("till.customer.limit"), value: newCustomerLimit, money: true, need: true }],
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

const correctButton = (e) => "operates" in till.dataset && e.kind !== "payment" &&
  button(say("till.correct.do"), () => correct(e).then((done) => done && refresh()), { class: "correct", "aria-label": say("till.correct.title", { What: nameOf(e) }) });

const correctionsOf = (e) => (e.corrected?.by ?? []).map((by) => h("p", { class: "quiet" },
  say("till.correct.by", { Name: personName(by.who), Of: by.of, When: moment(by.at) }), by.note && " · " + by.note));

function closingRow(e) {
  const { closing, handover } = current(e), { sums: all, rounding, difference, opened_at } = closing;
  const verdictOn = (amount) => isZero(amount) ? say("till.drawer.right") : amount.startsWith("-") ? say("till.drawer.short", { Amount: figure(amount.slice(1)) }) : say("till.drawer.over", { Amount: figure(amount) });
  const chip = (text, level = "warning") => [" ", h("span", { class: "chip level-" + level }, text)];
  const acts = h("ul", { class: "lines" });
  const toggle = (event) => event.target.open && readActs(e.drawer, ["float", "in", "out"], 100).then((found) => fill(acts, found.map(actRow)), complain);
  return h("details", { class: "card", open: e.number === booking.last?.number || e.drawer === booking.last?.drawer, toggle },
    h("summary", {}, h("b", {}, e.number), " · ", [say("till.name.is", { Name: e.till }), moment(e.at), e.who].filter(Boolean).join(" · "),
      chip(verdictOn(difference), isZero(difference) ? "ok" : "warning"),
      !isZero(handover?.difference) && chip(say("till.kind.float") + ": " + verdictOn(handover.difference)),
      closing.expected.startsWith("-") && chip(say("till.drawer.closed_below_zero")), e.corrected && chip(say("till.correct.chip"), "ok")),
    h("p", { class: "quiet" }, say("till.drawer.opened", { When: moment(opened_at) }),
      e.stands_with && " · " + say("till.cash.worked_by", { Names: e.stands_with.map(personName).join(", ") }), e.note && " · " + e.note),
    sumsTable(all), !isZero(rounding) && sums([[say("till.rounding"), rounding]]), moneyOf(e), correctionsOf(e),
    h("p", { class: "buttons" }, paperLink(e.number, say("till.print_again")), correctButton(e)), acts);
}

async function showClosings(cursor = "") {
  const { items, next } = await api.read("/api/till/journal", { kind: "closing", limit: 10, cursor });
  const list = byId("closings");
  fill(list, cursor && [...list.querySelectorAll("details")], items.map(closingRow), !cursor && !items.length && h("p", { class: "quiet" }, say("till.drawer.no_closings")),
    next && button(say("till.show_more"), () => showClosings(next).catch(complain)));
}

async function readActs(drawer, kinds, limit) {
  const pages = await Promise.all(kinds.map((kind) => api.read("/api/till/journal", { drawer, kind, limit })));
  return pages.flatMap((p) => p.items).sort((a, b) => b.seq - a.seq);
}

function actRow(e) {
  const { total, handover } = current(e), difference = handover?.difference;
  const off = !isZero(difference) && say(difference.startsWith("-") ? "till.cash.float_short" : "till.cash.float_over") + " " + figure(difference.replace("-", ""));
  return h("li", {},
    h("span", { class: "what" }, h("b", {}, nameOf(e)), h("small", {}, [moment(e.at), e.who, e.customer_name ?? e.customer_id, e.note, atFirst(e.total, total)].filter(Boolean).join(" · ")),
      off && h("small", { class: "short" }, off)),
    h("b", { class: "num" }, (e.kind === "out" ? "−" : "") + figure(total)), paperLink(e.number), correctButton(e));
}

// showActs lists what was booked on this page since the drawers were opened.
async function showActs(drawers) {
  const found = await Promise.all(drawers.map((d) => readActs(d.id, ["float", "in", "out", "payment"], 20)));
  const acts = found.flat().sort((a, b) => b.seq - a.seq);
  byId("acts").hidden = !acts.length;
  fill(byId("acts").querySelector("ul"), acts.map(actRow));
}

// A paper's link names the entry to correct. It leaves the address, so that a reload does not ask again.
async function correctFromLink() {
  const number = new URLSearchParams(location.search).get("correct");
  if (!number || !("operates" in till.dataset)) return;
  history.replaceState(null, "", location.pathname);
  if (await correct(await api.read("/api/till/journal/" + encodeURIComponent(number)))) await refresh();
}

async function refresh() {
  try {
    const state = await api.read("/api/till"), mine = state.drawers.filter((d) => d.till === tillName()), others = state.drawers.filter((d) => !mine.includes(d));
    cashStep = state.cash_step;
    addsFloat = mine.some((d) => d.adds_float);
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
byId("open-drawer").addEventListener("click", openDrawer);
byId("add-customer").addEventListener("click", () => newCustomer().catch(complain));
byId("set-new-limit")?.addEventListener("click", setNewCustomerLimit);
byId("set-rounding")?.addEventListener("click", setRounding);
openTill(refresh).then(correctFromLink).catch(complain);
