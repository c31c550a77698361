// The page Receive: a cashier scans a delivery, and books it as one act. booking/delivery.mjs keeps its lines.
import { deliveriesPath, Delivery } from "./booking/delivery.mjs";
import { api, button, byId, complain, fill, h, measure, say, tab } from "./till.js";
import { ask, choose, goHome, quiet } from "./till.input.js";
import { book, openTill, showLast } from "./till.acts.js";

const delivery = new Delivery({ api, tab });
const scan = byId("scan");

// Scans and presses are carried out one after the other, so none is lost while a request is under way.
let jobs = Promise.resolve();
function queue(job) {
  jobs = jobs.then(() => complain(null)).then(job).catch(complain).then(show);
}

async function findArticle(text) {
  const coded = (await api.read("/api/articles", { code: text })).items;
  const found = coded.length ? coded : (await api.read("/api/articles", { q: text, limit: 50 })).items;
  if (!found.length) {
    byId("fault").textContent = say("till.receive.unknown", { Code: text.slice(0, 60) });
    return null;
  }
  if (found.length === 1) {
    return found[0];
  }
  await quiet();
  const fits = (q) => found.filter((a) => a.name.toLowerCase().includes(q.toLowerCase()));
  return choose({
    title: say("till.receive.which"), label: say("till.sell.name"), none: say("till.sell.no_match"),
    find: async (q) => fits(q).map((a) => ({ value: a, label: a.name, detail: a.sku })),
  });
}

// askQuantity adds a line, or with an index changes one.
function askQuantity(article, index) {
  const isListed = index === undefined && delivery.lines.some((l) => l.sku === article.sku);
  const label = article.unit === "kilo" ? say("till.sell.kilos") : say("till.receive.pieces");
  return ask({
    id: "how-many", title: article.name, lead: isListed && say("till.receive.listed"),
    fields: [{ name: "quantity", label, value: article.quantity, unit: article.unit, need: true }],
    submit: ({ quantity }) => delivery.put(article, quantity, index),
  });
}

async function receive(text) {
  const article = await findArticle(text);
  if (article) {
    await quiet();
    await askQuantity(article);
  }
}

function confirmDelivery() {
  return ask({
    id: "act", title: say("till.receive.book"), lead: say("till.receive.check"), ok: say("till.drawer.book"), books: true,
    fields: [{ name: "note", label: say("till.receive.note") }],
    submit: ({ note }) => book(deliveriesPath, delivery.request(note)),
  });
}

// A press counts only while its line is still at that place, so a double click removes one line.
function lineRow(l, i) {
  const onLine = (job) => () => queue(() => delivery.lines[i] === l && job());
  return h("li", {},
    button(h("b", {}, l.name), onLine(() => askQuantity(l, i)), { class: "what" }),
    h("b", { class: "num" }, measure(l.quantity, l.unit)),
    button("✕", onLine(() => delivery.remove(i)), { class: "remove", "aria-label": say("till.sell.remove") + ": " + l.name }));
}

function show() {
  const isEmpty = !delivery.lines.length;
  fill(byId("delivery"), delivery.lines.map(lineRow));
  byId("book").hidden = isEmpty;
  showLast(isEmpty);
  goHome();
}

scan.addEventListener("keydown", (e) => {
  const text = scan.value.trim();
  if (e.key === "Enter" && text) {
    e.preventDefault();
    scan.value = "";
    queue(() => receive(text));
  }
});
byId("book").addEventListener("click", () => queue(() => delivery.lines.length && confirmDelivery()));
queue(() => openTill(show));
