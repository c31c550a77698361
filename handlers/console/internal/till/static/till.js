// What the till's pages share: words, the API, the state of the tab, and the one way in which an act is booked.
// The server works out every amount. Plain http under a network name must do, so no secure-context API is used.
"use strict";
const till = document.getElementById("till");
const words = JSON.parse(till.dataset.words);
const byId = (id) => document.getElementById(id);
const say = (id, values = {}) => (words[id] ?? id).replace(/{{\.(\w+)}}/g, (_, name) => values[name] ?? "");
const sleep = (ms) => new Promise((done) => setTimeout(done, ms));
const newKey = () => [...crypto.getRandomValues(new Uint8Array(16))].map((b) => b.toString(16).padStart(2, "0")).join("");

// h makes an element. Children that are text stay text, and those that are false or missing are left out.
function h(tag, attributes = {}, ...children) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === "function") element.addEventListener(name, value);
    else if (value || value === "") element.setAttribute(name, value === true ? "" : value);
  }
  return fill(element, ...children);
}
function fill(element, ...children) {
  element.replaceChildren(...children.flat(3).filter(Boolean));
  return element;
}
// A button with a key is pressed by that key too.
const button = (label, click, { key, ...attributes } = {}) =>
  h("button", { type: "button", click, "aria-keyshortcuts": key, ...attributes }, label, key && h("kbd", { "aria-hidden": "true" }, key));

// figure writes decimal text as the visitor's region does, with the decimals that it has.
const figureFormats = [];
function figure(text) {
  const places = text.split(".")[1]?.length ?? 0;
  figureFormats[places] ??= new Intl.NumberFormat(till.dataset.region, { minimumFractionDigits: places, maximumFractionDigits: places });
  return figureFormats[places].format(text);
}
// withCurrency writes an amount as the other pages do: the region says on which side the currency's code stands.
function withCurrency(text, currency) {
  const places = text.split(".")[1]?.length ?? 0;
  const options = { style: "currency", currency, currencyDisplay: "code", minimumFractionDigits: places, maximumFractionDigits: places };
  return new Intl.NumberFormat(till.dataset.region, options).format(text);
}
const isZero = (text) => !/[1-9]/.test(text ?? "");
const measure = (quantity, unit) => figure(quantity) + (unit === "kilo" ? "\u00a0kg" : "");

// Times are the shop's. A zone that the server can't name is given by its present offset.
const moment = (ms) => writeTime(till.dataset.layout, ms + Number(till.dataset.offset), till.dataset.zone);

// Fault is a request that has failed. Its message is a sentence for the cashier.
class Fault extends Error {
  constructor(status, problem = {}) {
    const { code, name, amount, line } = problem.refusal ?? {};
    super(code ? say("till.refused." + code, { Name: name, Amount: amount && code !== "code_taken" ? figure(amount) : amount }) : Fault.sentence(status, problem));
    Object.assign(this, { status, code, line, about: name, reason: problem.reason });
    this.keptNothing = !!problem.type && (status < 500 || status === 503 && !problem.maybe_kept);
  }
  static sentence(status, { reason, detail }) {
    if (status === 401) return say("till.fault.login");
    if (status === 403) return say("till.fault.role");
    if (reason === "credit") return say("till.fault.credit");
    if (reason === "disk-full") return say("till.fault.full");
    return detail ? say("till.fault.other", { Detail: detail }) : say("till.fault.silent");
  }
}

async function call(method, path, body, headers) {
  let response, answer;
  try {
    response = await fetch(path, { method, body, headers: { "Content-Type": "application/json", ...headers }, cache: "no-store", signal: AbortSignal.timeout(8000) });
    answer = await response.json();
  } catch {
    throw new Fault(0);
  }
  if (!response.ok) throw new Fault(response.status, answer ?? {});
  return answer;
}
const read = (path, query = {}) => call("GET", path + "?" + new URLSearchParams(query));
const previewKey = newKey();
const preview = (path, request) => call("POST", path + "?preview=1", JSON.stringify({ id: previewKey, ...request }));

// newest wraps a question so that only the answer to its last asking is shown. drop discards the answers under way.
function newest(question, show, fail = complain) {
  let turn = 0;
  const asking = (...args) => {
    const mine = ++turn;
    return question(...args).then((answer) => mine === turn && show(answer, ...args), (fault) => mine === turn && fail(fault));
  };
  return Object.assign(asking, { drop: () => turn++ });
}
function complain(fault) {
  byId("fault").textContent = fault?.message ?? "";
  if (fault?.status === 401) byId("fault").append(" ", button(say("till.login"), () => location.reload()));
  if (fault && !(fault instanceof Fault)) console.error(fault);
}

// The device keeps its name, its parked carts and its habits. The tab keeps its cart, its last act, and an act without an answer.
function stored(storage, name) {
  try {
    return JSON.parse(storage.getItem("comanda.till." + name));
  } catch {
    return null;
  }
}
const device = {
  get: (name) => stored(localStorage, name),
  set: (name, value) => localStorage.setItem("comanda.till." + name, JSON.stringify(value)),
};
let tab = stored(sessionStorage, "tab") ?? {};
const saveTab = () => sessionStorage.setItem("comanda.till.tab", JSON.stringify(tab));

// A duplicated tab gets a copy of the state while the page that holds it is still open, and so begins anew. After a crash
// no page answers for the state, and it is kept.
async function claimTab() {
  const channel = new BroadcastChannel("comanda.till"), me = newKey();
  const copied = tab.holder && await new Promise((answer) => {
    channel.onmessage = (e) => e.data.here === tab.holder && answer(true);
    channel.postMessage({ who: tab.holder });
    setTimeout(answer, 5000, false); // long enough for a busy device; only a crashed tab waits it out
  });
  channel.onmessage = (e) => e.data.who === me && channel.postMessage({ here: me });
  tab = { ...(copied ? {} : tab), holder: me };
  saveTab();
  addEventListener("pagehide", () => {
    delete tab.holder;
    saveTab();
  });
  addEventListener("pageshow", (e) => e.persisted && location.reload()); // another page of the tab may have changed the state
}

// book sends an act under its id or a new one, and returns its entry. If it throws, nothing was booked.
async function book(path, request) {
  if (tab.pending) throw new Fault(0);
  tab.pending = { path, at: Date.now(), body: JSON.stringify({ id: newKey(), till: tillName(), ...request }) };
  saveTab();
  return settle(false);
}

// After so long the cashier may have entered the act elsewhere, and the customer may have left.
const overdueAfter = 3 * 60 * 1000;

// settle sends the pending act, byte for byte, until the server says what became of it. The page is locked meanwhile.
// An overdue act is only asked about, and is sent again if the cashier says so.
async function settle(doubted) {
  const { path, body } = tab.pending, { id } = JSON.parse(body);
  let lock = doubted && lockPage(), entry;
  try {
    while (!entry?.number) {
      if (entry) {
        lock &&= lock.end();
        await confirmOverdue(entry);
        [entry, doubted, tab.pending.at] = [null, false, Date.now()];
        saveTab();
      }
      try {
        const answer = await call("POST", path + (Math.abs(Date.now() - tab.pending.at) < overdueAfter ? "" : "?preview=1"), body);
        if (answer?.id !== id) throw new Fault(0); // the answer of a proxy or a portal
        entry = answer;
      } catch (fault) {
        if (fault.code === "id_reused" && tab.cart) tab.cart.key = newKey();
        // The server looks for the key before it refuses an act or asks for credit. Other faults say nothing of an earlier try.
        if (fault.code || fault.reason === "credit" || fault.keptNothing && !doubted) throw fault;
        doubted = true;
        await (lock ||= lockPage()).pause(fault);
      }
    }
    if (entry.kind === "sale") delete tab.cart;
    tab.last = entry;
  } finally {
    delete tab.pending;
    saveTab();
    if (lock) lock.end();
  }
  showLast();
  if (entry.repeat && !doubted) await ask({ id: "repeat", title: say("till.repeat.title"), lead: say("till.repeat.text"), extra: receiptOf(entry) });
  else if (device.get("print")) window.comandaPrint?.(entry.number);
  return entry;
}

// confirmOverdue throws unless the cashier wants the previewed act booked now. An old count closes no drawer.
async function confirmOverdue(e) {
  const When = moment(tab.pending.at);
  if (e.kind === "closing") throw new Error(say("till.overdue.closing", { When }));
  const wanted = await ask({
    id: "overdue", title: say("till.not_booked"), lead: say("till.overdue.text", { When }), extra: receiptOf(e), ok: say("till.overdue.book"), books: true,
  });
  if (!wanted) throw new Error(say("till.overdue.dropped", { When }));
}

// tellNotBooked shows a refusal, with the entry that has the act's key if that is the reason.
async function tellNotBooked(fault) {
  const other = fault.code === "id_reused" && await read("/api/till/journal/" + encodeURIComponent(fault.about)).catch(() => null);
  return ask({ id: "not-booked", title: say("till.not_booked"), lead: fault.message, extra: other && receiptOf(other) });
}

function lockPage() {
  const why = h("p", { class: "quiet", role: "status" });
  let fault, wake;
  const again = button(say("till.unknown.again"), () => fault?.status === 401 ? location.reload() : wake?.());
  const { end } = modal({ id: "unknown", title: say("till.unknown.title"), firm: () => true }, h("p", {}, say("till.unknown.text")), why, again);
  return {
    end,
    pause(latest) {
      fault = latest;
      why.textContent = fault.message;
      again.textContent = fault.status === 401 ? say("till.login") : say("till.unknown.again");
      return new Promise((done) => setTimeout(wake = done, 2000));
    },
  };
}

const sums = (rows) => h("dl", { class: "sums" }, rows.filter(Boolean).map(([label, amount, kind]) => h("div", { class: kind }, h("dt", {}, label), h("dd", {}, figure(amount)))));

// moneyOf lists what an entry pays in which way. The sum that the cashier hands over stands out, and so does a new debt.
function moneyOf(e) {
  const back = e.kind === "return";
  if (e.closing) {
    const { expected, counted, difference } = e.closing;
    const verdict = isZero(difference) ? say("till.closing.right") : difference.startsWith("-") ? say("till.closing.short") : say("till.closing.over");
    return sums([[say("till.closing.expected"), expected], [say("till.closing.counted"), counted], [verdict, difference.replace("-", ""), isZero(difference) ? "main" : "main off"]]);
  }
  const owed = e.kind === "sale" && e.payments.some((p) => p.way === "account");
  const standsOut = (p) => back ? p.way === "cash" : p.way === "account";
  const givesChange = e.kind === "sale" && e.payments.some((p) => p.way === "cash") && !(owed && isZero(e.change));
  return sums([
    (e.payments.length !== 1 || e.payments[0].amount !== e.total) && [say("till.total"), e.total],
    !isZero(e.rounding) && [say("till.rounding"), e.rounding],
    ...e.payments.map((p) => [back ? say("till.back." + p.way) : say("till.way." + p.way), p.amount, standsOut(p) && "main"]),
    givesChange && [say("till.change"), e.change, "main"],
  ]);
}

const nameOf = (e) => say("till.kind." + e.kind) + " " + e.number;
const paperLink = (number, label = say("till.print"), copy = true) =>
  h("a", { class: "button", href: "/till/paper/" + encodeURIComponent(number) + (copy ? "?copy=1" : ""), "data-print": true }, label);

const receiptOf = (e) => h("div", {},
  h("p", {}, h("b", {}, nameOf(e)), [e.number && moment(e.at), e.customer_id, e.note].filter(Boolean).map((text) => " · " + text)),
  sums(e.line_items.map((l) => [`${measure(l.quantity, l.unit)} × ${l.name}`, l.total])), moneyOf(e));

// showLast shows the tab's last act on the page that books its kind.
function showLast(shown = true) {
  const e = tab.last, box = byId("last");
  box.hidden = !shown || !e || ({ sale: "till", return: "till_return" }[e.kind] ?? "till_drawer") !== till.dataset.page;
  if (box.hidden) return;
  const link = paperLink(e.number, [say("till.print"), h("kbd", { "aria-hidden": "true" }, "F7")], false);
  link.setAttribute("aria-keyshortcuts", "F7");
  box.classList.toggle("off", Boolean(e.closing) && !isZero(e.closing.difference));
  fill(box, h("h2", {}, say("till.booked", { What: nameOf(e) })), moneyOf(e), link);
  box.scrollIntoView({ block: "nearest" });
}

const tillName = () => device.get("name") ?? "1";

async function askName() {
  const taken = [...new Set((await read("/api/till")).drawers.map((d) => d.till))];
  const name = await ask({
    title: say("till.name.title"),
    lead: say("till.name.lead") + (taken.length ? " " + say("till.name.taken", { Names: taken.join(", ") }) : ""),
    fields: [{ name: "name", label: say("till.name.label"), value: tillName(), need: true, most: 30 }],
    submit: (v) => v.name.toLowerCase().replace(/\s+/g, " "), // as the server keeps it
  });
  if (name) device.set("name", name);
}

// openTill makes the page ready: the tab is its own, no act is in doubt, and the till has a name.
async function openTill(refresh) {
  const named = () => {
    byId("till-name").textContent = say("till.name.is", { Name: tillName() });
    return refresh?.();
  };
  byId("till-name").addEventListener("click", () => askName().then(named).catch(complain));
  byId("print-always").checked = !!device.get("print");
  byId("print-always").addEventListener("change", (e) => device.set("print", e.target.checked));
  await claimTab();
  await named();
  if (tab.pending) await settle(true).catch(tellNotBooked).then(named);
  const needsName = !device.get("name") && !("demo" in till.dataset); // a visitor sells at the sample's only till
  if (needsName && "sells" in till.dataset) await askName().then(named).catch(complain);
  till.dataset.ready = "";
}
