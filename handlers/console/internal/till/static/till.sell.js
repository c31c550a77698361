// The page Sell: the one field to scan or search, and the articles to tap.
import { api, button, byId, figure, fill, h, newest, say, till } from "./till.js";
import { ask, choose, goHome, keypad, mark, quiet, touchy, typing } from "./till.input.js";
import { openTill } from "./till.acts.js";
import { addArticle, cart, changeLine, freeLine, pressed, queue, redraw, showCart, warn } from "./till.cart.js";
import { pay } from "./till.pay.js";

const scan = byId("scan"), tiles = byId("tiles");

// "3*CODE" is three of an article, "0.250*CODE" a weight, and "$20*CODE" so much money's worth.
// The number stays as it was typed, since its reading depends on the article's unit.
function parseScan(text) {
  const [, sign, typed, rest] = text.match(/^([$€]?)\s*([\d.,][\d.,\s]*)\*\s*(.*)$/) ?? [];
  return typed ? { code: rest, much: sign ? { amount: typed } : { quantity: typed } } : { code: text, much: {} };
}

// scanned queues a code. offered is the article that a search had marked, which counts if no article has that code.
export function scanned(text, offered) {
  const { code, much } = parseScan(text);
  queue(() => lookUp(code, much, offered));
}

export async function lookUp(code, much, offered) {
  try {
    const { items, meant_code: meant } = await api.read("/api/articles", { code });
    if (meant && !offered) return warn({ text: say("till.sell.keyboard", { Code: code.slice(0, 60), Meant: meant }), code: meant, much, again: true });
    const a = items.length > 1 ? await whichOf(items, code) : items[0] ?? await stillFirst(offered, code);
    if (a) return await addArticle(a, much);
    warn({ text: items.length ? say("till.sell.left_out", { Name: code }) : say("till.sell.unknown", { Code: code.slice(0, 60) }), code, much, unknown: !items.length });
    if (/\p{L}/u.test(code) && !scan.value) search(code, "", cart.warnings.at(-1));
  } catch (fault) {
    warn({ text: say("till.sell.not_added", { Code: code.slice(0, 60), Why: fault.message }), code, much, again: !fault.code && fault.status !== 400 });
  }
}

// The list may be that of the text's first letters. Its marked article counts if the whole text finds it first too.
const stillFirst = async (a, q) => a && (await api.read("/api/articles", { q, limit: 1 })).items.find((first) => first.sku === a.sku);

async function whichOf(articles, code) {
  await quiet();
  return choose({
    title: say("till.sell.which", { Code: code }), label: say("till.sell.name"), none: say("till.sell.no_match"),
    find: async (q) => articles.filter((a) => a.name.toLowerCase().includes(q.toLowerCase())).map((a) => ({ value: a, label: a.name, detail: priceOf(a) })),
  });
}

const priceOf = (a) => a.price === null ? say("till.sell.asks_price") : figure(a.price) + (a.unit === "kilo" ? "/kg" : "");

// start is the first page of the chosen department's tiles, which the page shows while nothing is searched for.
let start = { items: [], next: null }, department = "", startReadAt = 0, shownFor = "", typingTimer;

function tapped(a, warning) {
  const much = warning?.much ?? parseScan(scan.value.trim()).much;
  clearScan();
  queue(async () => await addArticle(a, much) && warning && cart.dismiss(warning.id));
}

function showTiles({ items, next }, q = "", cursor = "", warning) {
  const row = items.map((a) => Object.assign(button([h("b", {}, a.name), h("span", {}, priceOf(a))], () => tapped(a, warning), { tabindex: "-1" }), { article: a }));
  const more = next && button(say("till.show_more"), () => search(q, next, warning), { class: "more", tabindex: "-1" });
  const before = cursor ? [...tiles.children].filter((b) => b.article) : [];
  fill(tiles, before, row.filter((b) => !before.some((other) => other.article.sku === b.article.sku)), more, !items.length && !cursor && h("p", {}, say("till.sell.no_match")));
  shownFor = q;
  till.classList.toggle("searching", q !== "" && items.length > 0);
  if (!cursor) tiles.scrollTop = 0;
  if (!cursor && /\p{L}/u.test(q)) mark(tiles, 1);
}
const readTiles = (cursor = "") => api.read("/api/till/tiles", { department, cursor, limit: 24 });
const search = newest((q, cursor) => q ? api.read("/api/articles", { q, cursor, limit: 24 }) : readTiles(cursor), showTiles);

// Tiles that are the same stay, since a button that is replaced between press and release loses its click.
function showStart(fresh) {
  if (!shownFor && JSON.stringify(fresh.items) !== JSON.stringify(start.items)) showTiles(fresh);
  start = fresh;
  startReadAt = Date.now();
  showDepartments(fresh.departments ?? []);
}
const readStart = newest(() => readTiles(), showStart);

// After a sale the tiles are read again, but not so often that they move under a queue of customers. If that fails they
// keep their old prices, which book nothing.
const tilesLast = 60 * 1000;
const rereadStart = newest(() => readTiles(), (fresh, askedFor) => askedFor === department && showStart(fresh), () => {});

function chooseDepartment(name) {
  department = name;
  clearScan();
  readStart();
}

// More departments than this are a list to choose from, since a strip shows only three or four at a time.
const mostTabs = 8;

function showDepartments(names) {
  const labelOf = (name) => name || say("till.sell.all");
  const tabOf = (name) => button(labelOf(name), () => chooseDepartment(name), { "aria-pressed": String(name === department) });
  const listOf = (all) => h("select", { "aria-label": say("till.sell.departments"), change: (e) => { chooseDepartment(e.target.value); scan.focus(); } },
    all.map((name) => h("option", { value: name, selected: name === department }, labelOf(name))));
  const all = names.length || department ? ["", ...[...names].sort(new Intl.Collator(till.dataset.region).compare)] : [];
  if (names.length > mostTabs) redraw(byId("departments"), [all], () => JSON.stringify(all), listOf);
  else redraw(byId("departments"), all, (name) => JSON.stringify([name, name === department]), tabOf);
}

function endSearch() {
  clearTimeout(typingTimer);
  search.drop();
  if (shownFor) showTiles(start);
}
function clearScan() {
  scan.value = "";
  if (touchy) scan.inputMode = "none";
  endSearch();
}

function enterScan() {
  const text = scan.value.trim(), { code } = parseScan(text);
  const marked = shownFor && (code.startsWith(shownFor) || !text) && mark(tiles);
  if (marked && (!text || marked.byArrow)) return marked.click();
  if (!code) return; // "3*" waits for its article
  clearScan();
  scanned(text, marked?.article);
}

scan.addEventListener("input", () => {
  const { code } = parseScan(scan.value.trim());
  clearTimeout(typingTimer);
  if (code) typingTimer = setTimeout(search, 150, code, ""); // a scanner is done before that
  else endSearch();
});

scan.addEventListener("keydown", (e) => {
  const by = { ArrowDown: 1, ArrowUp: -1 }[e.key];
  const onLine = (job) => !scan.value && pressed(() => job(cart.selected?.id));
  const act = {
    Enter: enterScan,
    Tab: typing.scanned >= 6 && enterScan, // some scanners end with Tab
    Escape: clearScan,
    Delete: onLine((id) => cart.remove(id)),
    ArrowLeft: onLine((id) => cart.count(id, -1)),
    ArrowRight: onLine((id) => cart.count(id, 1)),
  }[e.key];
  if (e.isComposing || !act && !by) return;
  e.preventDefault();
  if (act) act();
  else if (shownFor) Object.assign(mark(tiles, by) ?? {}, { byArrow: true });
  else queue(() => cart.moveSelection(by));
});

let wantsToPay = false; // a second F2 before the total is shown must not ask twice
byId("pay").addEventListener("click", () => {
  if (wantsToPay) return;
  wantsToPay = true;
  queue(() => pay().finally(() => {
    wantsToPay = false;
    if (Date.now() - startReadAt > tilesLast) rereadStart(department);
  }));
});
byId("change-line").addEventListener("click", pressed(() => changeLine(cart.selected?.id)));
byId("free-line").addEventListener("click", pressed(() => freeLine()));
byId("park").addEventListener("click", pressed(() => cart.lines.length ? cart.park() : cart.unpark(cart.parked[0]?.id)));
byId("clear").addEventListener("click", pressed(async () => {
  if (!cart.lines.length || await ask({ title: say("till.sell.clear_title"), ok: say("till.sell.clear") })) cart.clear();
}));
byId("show-keypad").addEventListener("click", (e) => e.currentTarget.setAttribute("aria-pressed", !(byId("pad").hidden = !byId("pad").hidden)));
byId("pad").append(keypad(() => scan, "*", "$", button("↵", enterScan, { tabindex: "-1", class: "primary", "aria-label": say("till.ok") })));
addEventListener("storage", () => showCart());

goHome();
queue(async () => {
  await openTill(showCart);
  readStart();
  if (cart.lines.length) await cart.reprice();
});
