// The page Return: finds a sale or a web order, and books what comes back of it.
import { api, button, byId, complain, figure, fill, h, isZero, measure, moment, newest, numbers, say, till, withCurrency } from "./till.js";
import { fieldRow, goHome, mark, typing } from "./till.input.js";
import { book, booking, moneyOf, openTill, paperLink, showLast } from "./till.acts.js";

const scan = byId("scan"), found = byId("found"), form = byId("back");
let sale = null; // the one that is open
let shown = null; // the request whose outcome the page shows, with that outcome's total
let typingTimer;

const captionOf = (s) => [moment(s.at), s.customer, !s.at_till && say("till.return.web")].filter(Boolean).join(" · ");
const isOpen = (s) => s.line_items.some((l) => !isZero(l.left)) || !s.at_till && (!isZero(s.left) || s.unpaid_returns.length > 0);

const search = newest((q) => api.read("/api/till/sales", { q }), ({ items }, q, entered) => {
  complain(null);
  if (entered && items.length === 1) return openSale(items[0]);
  closeSale();
  fill(found, h("h2", {}, q ? say("till.return.found", { Text: q }) : say("till.return.recent")), items.length ? items.map((s) => button([
    h("b", {}, s.number ?? s.sale), h("b", { class: "num" }, figure(s.total)),
    h("span", {}, s.line_items.slice(0, 4).map((l) => l.name).join(", ") + (s.line_items.length > 4 ? " …" : "")),
    h("span", {}, captionOf(s), !isOpen(s) && " · " + say("till.return.all_back")),
  ], () => openSale(s))) : h("p", {}, q ? say("till.return.no_match") : say("till.return.no_sales")));
});

function closeSale() {
  sale = shown = null;
  reckon.drop();
  form.hidden = true;
  found.hidden = false;
}

const quantityFields = () => [...form.querySelectorAll("#back-lines input")];
// A web order may have a part of an article whose unit is not known.
const unitOf = (l) => l.left.includes(".") ? "kilo" : l.unit;
const quantityOf = (i) => numbers.readQuantity(quantityFields()[i].value, unitOf(sale.line_items[i]));
function setQuantity(i, text) {
  quantityFields()[i].value = numbers.decimal(text);
  changed();
}
function stepQuantity(i, by) {
  const l = sale.line_items[i];
  if (l.unit === "kilo") return setQuantity(i, by > 0 ? l.left : "");
  try {
    const next = Math.max(0, (Math.trunc(quantityOf(i)) || 0) + by);
    setQuantity(i, next ? String(next) : "");
  } catch (question) {
    complain(question);
  }
}

function lineRow(l, i) {
  const none = isZero(l.left), step = (sign, by, label) => button(sign, () => stepQuantity(i, by), { tabindex: "-1", disabled: none, "aria-label": label + ": " + l.name });
  return h("li", {},
    h("span", { class: "what" }, h("b", {}, l.name), h("small", {},
      say("till.return.line", { Sold: measure(l.quantity, l.unit), Left: measure(l.left, l.unit) }), l.total && " · " + figure(l.total))),
    h("span", { class: "steps" }, step("−", -1, say("till.less")),
      h("input", { type: "text", inputmode: "decimal", placeholder: "0", autocomplete: "off", disabled: none, "aria-label": say("till.return.how_many", { Name: l.name }) }),
      step("+", 1, say("till.more"))));
}

// moneyChoices are the sums that a web order owes without any goods. The first is chosen if nothing else can go back, or if
// it is for articles that the shop has taken off the order: they must not come back a second time.
const BEYOND = "(beyond)";
function moneyChoices(s) {
  const owed = s.unpaid_returns.map((r) => [r.key, say("till.return.unpaid", { Amount: figure(r.lacks) })]);
  if (s.beyond) owed.unshift([BEYOND, say("till.return.beyond", { Amount: figure(s.beyond) })]);
  if (!owed.length) return null;
  const choices = isZero(s.left) ? owed : [...owed, ["", say("till.return.new")]];
  return fieldRow({ name: "pays", label: say("till.return.which"), value: s.beyond || isZero(s.left) ? owed[0][0] : "", choices });
}

function openSale(s) {
  sale = s;
  form.reset();
  showLast(false);
  [form.hidden, found.hidden, scan.value] = [false, true, ""];
  fill(byId("sale"), h("h2", {}, `${s.number ?? s.sale} · ${withCurrency(s.total, s.currency)}`), h("p", { class: "quiet" }, captionOf(s)), s.at_till && paperLink(s.sale, say("till.print_again")));
  fill(byId("back-lines"), s.line_items.map(lineRow));
  fill(byId("pays"), moneyChoices(s));
  byId("web-left").textContent = s.at_till ? "" : say("till.return.web_left", { Amount: figure(s.left) });
  byId("ways").hidden = byId("all").hidden = !s.at_till;
  byId("web").hidden = s.at_till;
  changed();
  goHome();
}

// asked is the request that the form stands for, or null while it names nothing. It throws if a number has two readings.
function asked() {
  const v = Object.fromEntries(new FormData(form));
  const line_items = quantityFields().map((f, i) => ({ ...(sale.at_till ? { line: i + 1 } : { sku: sale.line_items[i].sku }), quantity: quantityOf(i) })).filter((l) => !/^0*$/.test(l.quantity));
  const request = { sale: sale.sale, note: v.note };
  if (v.pays === BEYOND) return { ...request, total: sale.beyond };
  if (v.pays) return { ...request, pays: v.pays };
  if (sale.at_till) return line_items.length ? { ...request, line_items, restock: !!v.restock, way: v.way } : null;
  const priced = line_items.every((l) => sale.line_items.some((sold) => sold.sku === l.sku && sold.total)); // then an empty total is proposed
  return line_items.length && (priced || v.total.trim()) ? { ...request, line_items, restock: !!v.restock, total: numbers.readAmount(v.total) } : null;
}

const reckon = newest((request) => api.preview("/api/till/returns", request), (entry, request) => {
  shown = { ...request, total: entry.total };
  fill(byId("outcome"), moneyOf(entry));
  byId("book").disabled = false;
}, showRefusal);

function showRefusal(fault) {
  fill(byId("outcome"), h("p", { class: "wrong" }, fault.message));
}

function changed() {
  shown = null;
  reckon.drop();
  complain(null);
  byId("book").disabled = true;
  byId("goods").hidden = !!new FormData(form).get("pays") || !sale.at_till && isZero(sale.left);
  try {
    const request = asked();
    if (request) return reckon(request);
  } catch (question) {
    return showRefusal(question);
  }
  fill(byId("outcome"), h("p", {}, !isOpen(sale) ? say("till.return.nothing") : sale.at_till ? say("till.return.choose") : say("till.return.type_total")));
}

async function bookReturn() {
  const request = shown;
  if (!request) return;
  shown = null;
  form.inert = true;
  try {
    await book("/api/till/returns", request);
    closeSale();
    search("");
  } catch (fault) {
    changed();
    complain(fault);
  }
  form.inert = false;
  goHome();
}

// An article that is scanned while its sale is open comes back. Any other text is a search.
async function entered(text) {
  const open = sale;
  if (!open) return search(text, true);
  const [sales, articles] = await Promise.all([api.read("/api/till/sales", { q: open.sale, code: text }), api.read("/api/articles", { code: text })]);
  if (sale !== open) return;
  const lines = sales.items.find((s) => s.sale === open.sale)?.line_items ?? [];
  const codes = lines.filter((l) => l.has_code).map((l) => l.sku);
  const meant = sale.line_items.flatMap((l, i) => codes.includes(l.sku) ? [i] : []);
  if (meant.length) return stepQuantity(meant.find((i) => Number(quantityOf(i)) < Number(sale.line_items[i].left)) ?? meant[0], 1);
  if (articles.items.length) return complain(api.fault(409, { refusal: { code: "not_in_sale", name: articles.items[0].name } }));
  return search(text, true);
}

// An order's page links here with its sale.
const linked = new URLSearchParams(location.search).get("sale");
let scans = openTill().then(() => sale || (linked ? entered(linked) : search("")));
scan.addEventListener("input", () => {
  clearTimeout(typingTimer);
  if (!sale) typingTimer = setTimeout(() => sale || search(scan.value.trim()), 250);
});
scan.addEventListener("keydown", (e) => {
  const text = scan.value.trim(), by = { ArrowDown: 1, ArrowUp: -1 }[e.key];
  if (by && sale) quantityFields().find((f) => !f.disabled)?.focus();
  else if (by) mark(found, by);
  else if (e.key !== "Enter") return;
  else if (!sale && mark(found) && (!text || !typing.scanned)) mark(found).click();
  else if (text) {
    clearTimeout(typingTimer);
    scan.value = "";
    scans = scans.then(() => entered(text)).catch(complain);
  }
  e.preventDefault();
});
form.addEventListener("input", changed);
form.addEventListener("submit", (e) => e.preventDefault());
byId("book").addEventListener("click", bookReturn);
byId("all").addEventListener("click", () => {
  quantityFields().forEach((f, i) => f.value = f.disabled ? "" : numbers.decimal(sale.line_items[i].left));
  changed();
});
byId("other-sale").addEventListener("click", () => search(""));
till.addEventListener("keydown", (e) => e.key === "Escape" && !booking.isPending && search("").then(goHome));
goHome();
