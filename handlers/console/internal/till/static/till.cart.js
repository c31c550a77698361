// The cart of the page Sell: its lines as the cashier has asked for them, and the server's prices for them.
"use strict";
const cart = () => tab.cart ??= { lines: [], warnings: [], priced: null };
let chosenLine = -1;

// Scans and presses are carried out one after the other, so none is lost or overtaken while a request is under way.
let jobs = Promise.resolve();
function queue(job) {
  jobs = jobs.then(job).catch(complain).then(() => {
    saveTab();
    showCart();
    if (!document.activeElement.matches(textField)) goHome();
    offerFloat();
  });
}
// A press while a sale is being booked was meant for that cart, and not for the next.
const pressed = (job) => () => tab.pending || queue(job);

const askedFor = (lines) => lines.map(({ sku, name, quantity, amount, price, discount, tax_rate }) => ({ sku, name: sku ? undefined : name, quantity, amount, price, discount, tax_rate }));

// setLines has the lines priced, and makes them the cart's. A fault of the line at is thrown, and leaves the cart as it was.
// A fault of another line is only shown, so that the cashier can still mend or remove that line.
async function setLines(lines, at = -1) {
  let priced = null;
  try {
    if (lines.length) priced = await preview("/api/till/sales", { line_items: askedFor(lines) });
    complain(null);
  } catch (fault) {
    if (at >= 0 && (!fault.line || fault.line === at + 1)) throw fault;
    complain(fault);
  }
  if (priced && at >= 0) await confirmUnusual(lines[at], priced.line_items[at]);
  priced?.line_items.forEach(({ name, price }, i) => {
    const l = lines[i];
    if (!l.price && l.listed && l.listed !== price) warn({ text: say("till.sell.price_changed", { Name: name, Was: figure(l.listed), Now: figure(price) }) });
    if (!l.price) l.listed = price;
  });
  // Copies of a cart share its key, and so are booked once. Copies of an empty one are carts of their own.
  if (!cart().lines.length) cart().key = newKey();
  Object.assign(cart(), { lines, priced });
  chosenLine = at >= 0 ? at : Math.min(chosenLine < 0 ? Infinity : chosenLine, lines.length - 1);
  return true;
}
const putLine = (at, line) => setLines([...cart().lines.slice(0, at), line, ...cart().lines.slice(at + 1)], at);
const addLine = (line) => putLine(cart().lines.length, line);
const isCount = (text) => /^\d{1,5}$/.test(text ?? "");

// addArticle puts an article into the cart. much may have its quantity or its amount; the cashier is asked for what lacks.
async function addArticle(a, much = {}) {
  const line = { id: newKey(), sku: a.sku, name: a.name, unit: a.unit, ...much };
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
  const at = cart().lines.findIndex((l) => l.sku === a.sku && l.unit === "piece" && !l.price && !l.discount && isCount(l.quantity));
  return at >= 0 && isCount(line.quantity) && !isZero(line.quantity) ? count(cart().lines[at].id, Number(line.quantity)) : addLine(line);
}

const priceField = (l, need) => ({ name: "price", label: l.unit === "kilo" ? say("till.sell.kilo_price") : say("till.sell.price"), value: l.price, hint: l.listed, number: true, need });
const weightFields = (l) => [
  { name: "quantity", label: say("till.sell.kilos"), value: l.quantity, number: true },
  { name: "amount", label: say("till.sell.worth"), value: l.amount, number: true },
];
// weightOf takes the weight or the amount. If both are filled in, the one that was changed counts.
function weightOf({ quantity, amount }, before) {
  if (!quantity && !amount || quantity && amount && !before.quantity && !before.amount) throw new Error(say("till.sell.kilos_or_worth"));
  return amount && (!quantity || amount !== before.amount) ? { amount, quantity: "" } : { quantity, amount: "" };
}

// Lines are named by their ids, since an earlier job may move or remove one.
const placeOf = (id) => cart().lines.findIndex((l) => l.id === id);
const removeLine = (id) => setLines(cart().lines.filter((l) => l.id !== id));
function count(id, by) {
  const l = cart().lines[placeOf(id)];
  if (l?.unit !== "piece" || !isCount(l.quantity)) return;
  return Number(l.quantity) + by < 1 ? removeLine(id) : putLine(placeOf(id), { ...l, quantity: String(Number(l.quantity) + by) });
}

function changeLine(id) {
  const l = cart().lines[placeOf(id)];
  return l && ask({
    id: "line", title: l.name, onScan: scanned,
    fields: [
      ...(l.unit === "kilo" ? weightFields(l) : [{ name: "quantity", label: say("till.sell.quantity"), value: l.quantity, number: true, need: true }]),
      priceField(l, !l.sku),
      { name: "discount", label: say("till.sell.discount"), value: l.discount?.replace("%", ""), number: true },
      { name: "off", label: say("till.sell.discount"), value: !l.discount || l.discount.endsWith("%") ? "%" : "", choices: [["%", say("till.sell.per_cent")], ["", say("till.sell.amount_off")]] },
    ],
    submit: ({ off, discount, ...v }) => putLine(placeOf(id), {
      ...l, ...v, ...(l.unit === "kilo" && weightOf(v, l)), discount: discount && (discount.endsWith("%") ? discount : discount + off),
    }),
  });
}

const taxField = () => ({ name: "tax_rate", label: say("till.sell.tax"), value: device.get("tax") ?? "", hint: "0", number: true });

const freeLine = (much = {}) => ask({
  id: "free", title: say("till.sell.free"), lead: say("till.sell.free_lead"), onScan: scanned,
  fields: [
    priceField({}, true), { name: "name", label: say("till.sell.name"), hint: say("till.sell.sundry") },
    { name: "quantity", label: say("till.sell.quantity"), value: much.quantity ?? "1", number: true, need: true }, taxField(),
  ],
  submit: (v) => addLine({ id: newKey(), unit: "piece", ...v, name: v.name || say("till.sell.sundry") }).then(() => device.set("tax", v.tax_rate)).then(() => true),
});

// newArticle adds an article with a scanned code to the shop, and then to the cart. It never replaces one.
async function newArticle({ code, much }) {
  const a = await ask({
    id: "article", title: say("till.sell.new_title", { Code: code }),
    fields: [
      { name: "name", label: say("till.sell.name"), need: true }, priceField({}, true), taxField(),
      { name: "unit", label: say("till.sell.unit"), value: "piece", choices: [["piece", say("till.sell.by_piece")], ["kilo", say("till.sell.by_kilo")]] },
    ],
    async submit(v) {
      const [known] = (await read("/api/articles", { code })).items; // the answer to an earlier try may have been lost
      const body = JSON.stringify({ ...v, barcodes: /^\d{8,}$/.test(code) ? [code] : [] });
      const added = known ?? await call("PUT", "/api/articles/" + encodeURIComponent(code), body, { "If-None-Match": "*" });
      device.set("tax", v.tax_rate);
      return added;
    },
  });
  return a && addArticle(a, much);
}

// A warning stays until the cashier has dealt with it, or the sale is booked.
function warn(warning) {
  cart().warnings.push({ id: newKey(), ...warning });
  if (warning.code) beep();
}
const dismiss = (id) => cart().warnings = cart().warnings.filter((w) => w.id !== id);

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
  const mend = (label, how) => button(label, pressed(async () => cart().warnings.some((other) => other.id === w.id) && await how() && dismiss(w.id)));
  return h("li", {}, h("span", {}, w.text),
    w.unknown && "operates" in till.dataset && mend(say("till.sell.new"), () => newArticle(w)),
    w.unknown && mend(say("till.sell.free"), () => freeLine(w.much)),
    w.again && mend(say("till.sell.again"), () => lookUp(w.code, w.much).then(() => true)),
    button("✕", pressed(() => dismiss(w.id)), { "aria-label": say("till.sell.dismiss") }));
}

function lineRow(l, i) {
  const p = cart().priced?.line_items[i], short = cart().priced?.shortages.find((s) => s.sku === l.sku);
  const step = (sign, by, label) => button(sign, pressed(() => count(l.id, by)), { tabindex: "-1", "aria-label": label + ": " + l.name });
  const notes = p && [
    `${measure(p.quantity, l.unit)} × ${figure(p.price)}`,
    p.list_price && say("till.sell.listed", { Price: figure(p.list_price) }),
    p.discount && !isZero(p.discount) && say("till.sell.off", { Amount: figure(p.discount) }),
  ];
  return h("li", { class: i === chosenLine && "marked" },
    button([h("b", {}, l.name), h("small", {}, notes?.filter(Boolean).join(" · ")), short && h("small", { class: "short" }, say("till.sell.shortage", { Stock: measure(short.stock, l.unit) }))],
      pressed(() => changeLine(l.id)), { class: "what" }),
    h("span", { class: "steps" }, l.unit === "piece" && isCount(l.quantity) && [step("−", -1, say("till.less")), h("span", {}, l.quantity), step("+", 1, say("till.more"))]),
    h("b", { class: "num" }, p ? figure(p.total) : "?"),
    button("✕", pressed(() => removeLine(l.id)), { class: "remove", tabindex: "-1", "aria-label": say("till.sell.remove") + ": " + l.name }));
}

// Parked carts belong to the device, so they outlive the tab.
const parked = () => device.get("parked") ?? [];
function park() {
  if (!cart().lines.length) return;
  device.set("parked", [...parked(), { ...cart(), id: newKey(), at: Date.now() }]);
  delete tab.cart;
}
function unpark(id) {
  const taken = parked().find((p) => p.id === id);
  if (!taken) return; // another tab has it
  park();
  tab.cart = taken;
  saveTab();
  device.set("parked", parked().filter((p) => p.id !== id));
  return setLines(taken.lines);
}

// redraw keeps the rows that are the same, since a button that is replaced between press and release loses its click.
function redraw(list, rows, keyOf, rowOf) {
  const old = new Map([...list.children].map((row) => [row.key, row]));
  const fresh = rows.map((row, i) => old.get(keyOf(row, i)) ?? Object.assign(rowOf(row, i), { key: keyOf(row, i) }));
  for (const row of old.values()) if (!fresh.includes(row)) row.remove();
  fresh.forEach((row, i) => list.children[i] === row || list.insertBefore(row, list.children[i] ?? null));
}

// A weighed line counts as one piece, as it goes into one bag.
const piecesOf = (priced) => priced.line_items.reduce((sum, l) => sum + (l.unit === "kilo" ? 1 : Number(l.quantity)), 0);

function showCart() {
  const { lines, warnings, priced } = cart();
  redraw(byId("warnings"), warnings, (w) => w.id, warningRow);
  redraw(byId("lines"), lines, (l, i) => JSON.stringify([l, priced?.line_items[i], priced?.shortages.find((s) => s.sku === l.sku), i === chosenLine]), lineRow);
  redraw(byId("parked"), parked(), (p) => p.id, (p) => button(
    say("till.sell.parked", { Name: p.lines[0].name, Total: p.priced ? figure(p.priced.total) : "?", When: moment(p.at) }), pressed(() => unpark(p.id))));
  const row = byId("lines").querySelector(".marked"), list = byId("lines");
  if (row) list.scrollTop = Math.min(row.offsetTop, Math.max(list.scrollTop, row.offsetTop + row.offsetHeight - list.clientHeight));
  byId("total").textContent = priced ? figure(priced.total) : lines.length ? "?" : figure(till.dataset.zero);
  byId("currency").textContent = priced?.currency ?? till.dataset.currency;
  byId("pieces").textContent = priced ? " · " + say("till.sell.pieces", { N: figure(String(piecesOf(priced))) }) : "";
  showLast(!lines.length && !warnings.length);
  byId("empty").hidden = lines.length > 0 || !byId("last").hidden;
}
