// The cart of the page Sell: its dialogs and its rows. booking/cart.mjs keeps its lines.
import { Cart, isCountable } from "./booking/cart.mjs";
import { api, button, byId, complain, device, figure, h, isZero, measure, moment, newKey, numbers, say, signOf, tab, till } from "./till.js";
import { ask, goHome, quiet, textField } from "./till.input.js";
import { booking, showLast, voids } from "./till.acts.js";
import { confirmUnusual } from "./till.unusual.js";
import { offerFloat } from "./till.float.js";
import { lookUp, scanned } from "./till.sell.js";

export const cart = new Cart({
  api, tab, device, voids, newId: newKey, now: () => Date.now(),
  view: {
    showFault: complain,
    confirmLine: confirmUnusual,
    priceChangedText: (name, was, now) => say("till.sell.price_changed", { Name: name, Was: figure(was), Now: figure(now) }),
  },
});

// Scans and presses are carried out one after the other, so none is lost or overtaken while a request is under way.
let jobs = Promise.resolve();
export function queue(job) {
  jobs = jobs.then(job).catch(complain).then(() => {
    showCart();
    if (!document.activeElement.matches(textField)) goHome();
    offerFloat();
  });
}
// A press while a sale is being booked was meant for that cart, and not for the next.
export const pressed = (job) => () => booking.isPending || queue(job);

// addLine returns true, which tells a dialog's caller that the cashier has not left it.
const addLine = (line) => cart.add(line).then(() => true);

// addArticle puts an article into the cart. much may have its quantity or its amount, as typed; the cashier is asked for
// what lacks.
export async function addArticle(a, much = {}) {
  const line = { sku: a.sku, name: a.name, unit: a.unit };
  if (much.quantity) line.quantity = numbers.readQuantity(much.quantity, a.unit);
  if (much.amount) line.amount = numbers.readAmount(much.amount);
  const weigh = a.unit === "kilo" && !much.quantity && !much.amount;
  if (!weigh && !line.amount) line.quantity ??= "1";
  if (weigh || a.price === null) {
    await quiet();
    const added = await ask({
      id: "how-much", title: a.name, lead: weigh && a.price !== null && say("till.sell.per_kilo", { Price: figure(a.price) }), onScan: scanned,
      fields: [...(a.price === null ? [priceField(line, true)] : []), ...(weigh ? weightFields(line) : [])],
      submit: (v) => addLine({ ...line, ...v, ...(weigh && weightOf(v, line)) }),
    });
    return added || warn({ text: say("till.sell.left_out", { Name: a.name }) });
  }
  return addLine(line);
}

const priceField = (l, need) => ({ name: "price", label: l.unit === "kilo" ? say("till.sell.kilo_price") : say("till.sell.price"), value: l.price, hint: l.listed, money: true, need });
const weightFields = (l) => [
  { name: "quantity", label: say("till.sell.kilos"), value: l.quantity, unit: "kilo" },
  { name: "amount", label: say("till.sell.worth"), value: l.amount, money: true },
];
// weightOf takes the weight or the amount. If both are filled in, the one that was changed counts.
function weightOf({ quantity, amount }, before) {
  if (!quantity && !amount || quantity && amount && !before.quantity && !before.amount) throw new Error(say("till.sell.kilos_or_worth"));
  return amount && (!quantity || amount !== before.amount) ? { amount, quantity: "" } : { quantity, amount: "" };
}

/**
 * @param {string} typed
 * @param {"%" | ""} off The cashier's choice of a percentage or an amount.
 */
function readDiscount(typed, off) {
  const isPercent = off === "%" || typed.endsWith("%");
  return isPercent ? numbers.readPercent(typed) + "%" : numbers.readAmount(typed);
}

export function changeLine(id) {
  const l = cart.line(id);
  return l && ask({
    id: "line", title: l.name, onScan: scanned,
    fields: [
      ...(l.unit === "kilo" ? weightFields(l) : [{ name: "quantity", label: say("till.sell.quantity"), value: l.quantity, unit: l.unit, need: true }]),
      priceField(l, !l.sku),
      { name: "discount", label: say("till.sell.discount"), value: l.discount?.replace("%", ""), number: true },
      { name: "off", label: say("till.sell.discount"), value: !l.discount || l.discount.endsWith("%") ? "%" : "", choices: [["%", say("till.sell.per_cent")], ["", say("till.sell.amount_off")]] },
    ],
    submit: ({ off, discount, ...v }) => cart.replace({
      ...l, ...v, ...(l.unit === "kilo" && weightOf(v, l)), discount: discount && readDiscount(discount, off),
    }),
  });
}

const taxField = () => ({ name: "tax_rate", label: say("till.sell.tax"), value: device.get("tax") ?? "", hint: "0", percent: true });

export const freeLine = (much = {}) => ask({
  id: "free", title: say("till.sell.free"), lead: say("till.sell.free_lead"), onScan: scanned,
  fields: [
    priceField({}, true), { name: "name", label: say("till.sell.name"), hint: say("till.sell.sundry") },
    { name: "quantity", label: say("till.sell.quantity"), typed: much.quantity ?? "1", unit: "kilo", need: true }, taxField(),
  ],
  submit: (v) => addLine({ unit: "piece", ...v, name: v.name || say("till.sell.sundry") }).then(() => device.set("tax", v.tax_rate)).then(() => true),
});

async function namesakeOf(name) {
  const { items } = await api.read("/api/articles", { q: name, limit: 100 });
  return items.find((a) => a.name.localeCompare(name.replace(/\s+/g, " "), "en", { sensitivity: "base" }) === 0);
}

// newArticle adds an article with a scanned code to the shop, and then to the cart. It never replaces one.
async function newArticle({ code, much }) {
  let nameSeen = ""; // of which the owner has been told that another article has it
  const a = await ask({
    id: "article", title: say("till.sell.new_title", { Code: code }),
    fields: [
      { name: "name", label: say("till.sell.name"), need: true }, priceField({}, true), taxField(),
      { name: "unit", label: say("till.sell.unit"), value: "piece", choices: [["piece", say("till.sell.by_piece")], ["kilo", say("till.sell.by_kilo")]] },
    ],
    async submit(v) {
      const [known] = (await api.read("/api/articles", { code })).items; // the answer to an earlier try may have been lost
      const namesake = !known && v.name !== nameSeen && await namesakeOf(v.name);
      if (namesake) {
        nameSeen = v.name;
        throw new Error(say("till.sell.namesake", { Code: namesake.sku, Name: namesake.name }));
      }
      const body = JSON.stringify({ ...v, barcodes: /^\d{8,}$/.test(code) ? [code] : [] });
      const added = known ?? await api.call("PUT", "/api/articles/" + encodeURIComponent(code), body, { "If-None-Match": "*" });
      device.set("tax", v.tax_rate);
      return added;
    },
  });
  return a && addArticle(a, much);
}

export function warn(warning) {
  cart.warn(warning);
  if (warning.code) beep();
}

// The scanner beeps for every code that it reads, so a code that adds no line gets a low tone of its own.
let speaker;
function beep() {
  speaker ??= new AudioContext();
  const tone = new OscillatorNode(speaker, { type: "triangle", frequency: 220 });
  tone.connect(speaker.destination);
  tone.start();
  tone.stop(speaker.currentTime + 0.3);
}

function warningRow(w) {
  const mend = (label, how) => button(label, pressed(async () => cart.warnings.some((other) => other.id === w.id) && await how() && cart.dismiss(w.id)));
  return h("li", {}, h("span", {}, w.text),
    w.unknown && "operates" in till.dataset && mend(say("till.sell.new"), () => newArticle(w)),
    w.unknown && mend(say("till.sell.free"), () => freeLine(w.much)),
    w.again && mend(say("till.sell.again"), () => lookUp(w.code, w.much).then(() => true)),
    button("✕", pressed(() => cart.dismiss(w.id)), { "aria-label": say("till.sell.dismiss") }));
}

function lineRow(l, i) {
  const p = cart.priced?.line_items[i], short = cart.priced?.shortages.find((s) => s.sku === l.sku);
  const step = (sign, by, label) => button(sign, pressed(() => cart.count(l.id, by)), { tabindex: "-1", "aria-label": label + ": " + l.name });
  const notes = p && [
    `${measure(p.quantity, l.unit)} × ${figure(p.price)}`,
    p.list_price && say("till.sell.listed", { Price: figure(p.list_price) }),
    p.discount && !isZero(p.discount) && say("till.sell.off", { Amount: figure(p.discount) }),
  ];
  return h("li", { class: l === cart.selected && "marked" },
    button([h("b", {}, l.name), h("small", {}, notes?.filter(Boolean).join(" · ")), short && h("small", { class: "short" }, say("till.sell.shortage", { Stock: measure(short.stock, l.unit) }))],
      pressed(() => changeLine(l.id)), { class: "what" }),
    h("span", { class: "steps" }, isCountable(l) && [step("−", -1, say("till.less")), h("span", {}, l.quantity), step("+", 1, say("till.more"))]),
    h("b", { class: "num" }, p ? figure(p.total) : "?"),
    button("✕", pressed(() => cart.remove(l.id)), { class: "remove", tabindex: "-1", "aria-label": say("till.sell.remove") + ": " + l.name }));
}

// redraw keeps the rows that are the same, since a button that is replaced between press and release loses its click.
export function redraw(list, rows, keyOf, rowOf) {
  const old = new Map([...list.children].map((row) => [row.key, row]));
  const fresh = rows.map((row, i) => old.get(keyOf(row, i)) ?? Object.assign(rowOf(row, i), { key: keyOf(row, i) }));
  for (const row of old.values()) if (!fresh.includes(row)) row.remove();
  fresh.forEach((row, i) => list.children[i] === row || list.insertBefore(row, list.children[i] ?? null));
}

// A weighed line counts as one piece, as it goes into one bag.
const piecesOf = (priced) => priced.line_items.reduce((sum, l) => sum + (l.unit === "kilo" ? 1 : Number(l.quantity)), 0);

export function showCart() {
  const { lines, warnings, priced } = cart;
  redraw(byId("warnings"), warnings, (w) => w.id, warningRow);
  redraw(byId("lines"), lines, (l, i) => JSON.stringify([l, priced?.line_items[i], priced?.shortages.find((s) => s.sku === l.sku), l === cart.selected]), lineRow);
  redraw(byId("parked"), cart.parked, (p) => p.id, (p) => button(
    say("till.sell.parked", { Name: p.lines[0].name, Total: p.priced ? figure(p.priced.total) : "?", When: moment(p.at) }), pressed(() => cart.unpark(p.id))));
  const row = byId("lines").querySelector(".marked"), list = byId("lines");
  if (row) list.scrollTop = Math.min(row.offsetTop, Math.max(list.scrollTop, row.offsetTop + row.offsetHeight - list.clientHeight));
  byId("total").textContent = priced ? figure(priced.total) : lines.length ? "?" : figure(till.dataset.zero);
  byId("currency").textContent = signOf(priced?.currency ?? till.dataset.currency);
  byId("pieces").textContent = priced ? " · " + say("till.sell.pieces", { N: figure(String(piecesOf(priced))) }) : "";
  showLast(!lines.length && !warnings.length);
  byId("empty").hidden = lines.length > 0 || !byId("last").hidden;
}
