// What the cashier sees of an act: the wait for its outcome, its receipt, and its refusal. booking/booking.mjs books it.
import { Booking } from "./booking/booking.mjs";
import { channelName } from "./booking/storage.mjs";
import { Voids } from "./booking/voids.mjs";
import { api, button, byId, complain, device, figure, fill, h, isZero, measure, moment, newKey, say, tab, till, tillName } from "./till.js";
import { findPrinter, printBooked, printer } from "./till.printer.js";
import { ask, modal, quiet } from "./till.input.js";
import { askApproval, offerSwitch } from "./till.staff.js";
import { cashRows, isOff } from "./till.cash.js";

export const voids = new Voids({ api, tab, device, tillName, cashier: () => till.dataset.who, newId: newKey, now: () => Date.now() });

export const booking = new Booking({
  queryOfAct: (isRetry) => printer.queryOfAct(isRetry),
  api, tab, device, tillName, newId: newKey, now: () => Date.now(),
  view: { lock: lockPage, unlock: unlockPage, confirmOverdue, askApproval, droppedText, storageFullText: () => say("till.fault.storage") },
});

// book and sell return the entry of their act. If they throw, nothing was booked.
export const book = (path, request) => stopForClosedTabs().then(() => booking.book(path, request)).then(showBooked);
export const sell = (cart, payment) => stopForClosedTabs().then(() => booking.sell(cart, payment)).then(showBooked);

// The act that the cashier is about to book may be a closed tab's, which she has entered again.
async function stopForClosedTabs() {
  if (await tellOfClosedTabs()) throw new Error(say("till.adopted.check"));
}

let telling = null; // the run of tellOfClosedTabs that is under way
let refreshPage = () => {};

// tellOfClosedTabs settles the acts that closed tabs have left in doubt, and reports whether there was one. A hidden page
// leaves them to one that the cashier sees. takesGoods is for a page that has not begun to take scans.
function tellOfClosedTabs({ takesGoods = false } = {}) {
  const mayTell = "sells" in till.dataset && !document.hidden && !booking.isPending;
  if (mayTell && booking.deviceHasPending) telling ??= adoptAll(takesGoods).finally(() => telling = null);
  return telling ?? Promise.resolve(false);
}

// An open tab answers for its act sooner than this. While none does, the page takes no scan.
const lockAfterMs = 500;

async function adoptAll(takesGoods) {
  for (let hasTold = false; ; hasTold = true) {
    await quiet();
    const locking = setTimeout(() => booking.isPending || lockPage(null), lockAfterMs);
    const hasAdopted = await booking.adopt({ takesGoods });
    clearTimeout(locking);
    if (!hasAdopted) {
      if (!booking.isPending) unlockPage();
      return hasTold;
    }
    await booking.resume().then(showAdopted, tellNotBooked);
    await refreshPage();
  }
}

async function showBooked({ entry, duplicate }) {
  if (entry.kind === "sale") voids.forget(entry.id);
  if (entry.kind === "closing") voids.abandonAll();
  showLast();
  if (duplicate) await ask({ id: "repeat", title: say("till.repeat.title"), lead: say("till.repeat.text"), extra: receiptOf(entry) });
  else printBooked(entry);
  return entry;
}

// showAdopted tells the outcome of a closed tab's act. If the cashier has only now had it booked, she sees it as the last
// act, unless a cart stands in that place.
async function showAdopted(booked) {
  const { entry } = booked;
  if (entry.repeat || tab.state.cart?.lines.length) await ask({ id: "adopted", title: say("till.booked", { What: nameOf(entry) }), lead: say("till.adopted"), extra: receiptOf(entry) });
  if (entry.repeat && entry.kind === "closing") return showLast(); // the carts of today belong to the next shift
  return showBooked(booked);
}

function confirmOverdue(e, at) {
  return ask({
    id: "overdue", title: say("till.not_booked"), lead: say("till.overdue.text", { When: moment(at) }), extra: receiptOf(e), ok: say("till.overdue.book"), books: true,
  });
}

function droppedText(e, at) {
  const When = moment(at);
  return e.kind === "closing" ? say("till.overdue.closing", { When }) : say("till.overdue.dropped", { When });
}

// tellNotBooked shows a refusal, with the entry that has the act's key if that is the reason.
export async function tellNotBooked(fault) {
  const other = fault.code === "id_reused" && await api.read("/api/till/journal/" + encodeURIComponent(fault.about)).catch(() => null);
  return ask({ id: "not-booked", title: say("till.not_booked"), lead: fault.message, extra: other && receiptOf(other) });
}

let lock = null; // the dialog that covers the page while an outcome is unknown

function lockPage(fault) {
  lock ??= modal({ id: "unknown", title: say("till.unknown.title"), firm: () => true },
    h("p", {}, say("till.unknown.text")), h("p", { class: "quiet", role: "status" }), h("p", { class: "wrong", role: "alert" }),
    button(say("till.unknown.again"), () => booking.retryNow()));
  lock.dialog.querySelector("[role=status]").textContent = fault?.message ?? "";
}

function unlockPage() {
  lock?.end();
  lock = null;
}

export const sums = (rows) => h("dl", { class: "sums" }, rows.filter(Boolean).map(([label, amount, kind]) => h("div", { class: kind }, h("dt", {}, label), h("dd", {}, figure(amount)))));

// moneyOf lists what an entry pays in which way. The sum that the cashier hands over stands out, and so does a new debt.
export function moneyOf(e) {
  const back = e.kind === "return";
  if (e.kind === "delivery") return sums(e.line_items.map((l) => [l.name + (l.unit === "kilo" ? " (kg)" : ""), l.quantity]));
  if (cashRows(e)) return sums(cashRows(e));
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

export const nameOf = (e) => say("till.kind." + e.kind) + " " + e.number;
export const paperLink = (number, label = say("till.print"), copy = true) =>
  h("a", { class: "button", href: "/till/paper/" + encodeURIComponent(number) + (copy ? "?copy=1" : ""), "data-print": true }, label);

const receiptOf = (e) => h("div", {},
  h("p", {}, h("b", {}, nameOf(e)), [e.number && moment(e.at), e.customer_name ?? e.customer_id, e.note].filter(Boolean).map((text) => " · " + text)),
  e.kind !== "delivery" && sums(e.line_items.map((l) => [`${measure(l.quantity, l.unit)} × ${l.name}`, l.total])), moneyOf(e));

// showLast shows the tab's last act on the page that books its kind.
export function showLast(shown = true) {
  const e = booking.last, box = byId("last");
  box.hidden = !shown || !e || ({ sale: "till", return: "till_return", delivery: "till_receive" }[e.kind] ?? "till_drawer") !== till.dataset.page;
  if (box.hidden) return;
  const link = paperLink(e.number, [say("till.print"), h("kbd", { "aria-hidden": "true" }, "F7")], false);
  link.setAttribute("aria-keyshortcuts", "F7");
  box.classList.toggle("off", isOff(e));
  fill(box, h("h2", {}, say("till.booked", { What: nameOf(e) })), moneyOf(e), link);
  box.scrollIntoView({ block: "nearest" });
}

async function askName() {
  const taken = [...new Set((await api.read("/api/till")).drawers.map((d) => d.till))];
  const name = await ask({
    title: say("till.name.title"),
    lead: say("till.name.lead") + (taken.length ? " " + say("till.name.taken", { Names: taken.join(", ") }) : ""),
    fields: [{ name: "name", label: say("till.name.label"), value: tillName(), need: true, most: 30 }],
    submit: (v) => v.name.toLowerCase().replace(/\s+/g, " "), // as the server keeps it
  });
  if (name) device.set("name", name);
}

const closedTabsEveryMs = 1000;

// openTill makes the page ready: the tab is its own, no act is in doubt, and the till has a name.
export async function openTill(refresh) {
  const named = () => {
    byId("till-name").textContent = say("till.name.is", { Name: tillName() });
    return Promise.all([findPrinter(), refresh?.()]);
  };
  refreshPage = named;
  if (booking.isPending || booking.deviceHasPending) lockPage(null); // before the first scan
  byId("till-name").addEventListener("click", () => askName().then(named).catch(complain));
  byId("print-always").checked = !!device.get("print");
  byId("print-always").addEventListener("change", (e) => device.set("print", e.target.checked));
  await tab.claim(new BroadcastChannel(channelName), newKey());
  addEventListener("pagehide", () => tab.release());
  addEventListener("pageshow", (e) => e.persisted && location.reload()); // another page of the tab may have changed the state
  try {
    await named();
    const show = tab.state.pending?.isOfClosedTab ? showAdopted : showBooked;
    if (booking.isPending) await booking.resume().then((booked) => booked && show(booked), tellNotBooked).then(named);
    await tellOfClosedTabs({ takesGoods: true });
  } finally {
    if (!booking.isPending) unlockPage();
  }
  const watch = () => tellOfClosedTabs().catch(complain);
  setInterval(watch, closedTabsEveryMs);
  document.addEventListener("visibilitychange", watch);
  const needsName = !device.get("name") && !("demo" in till.dataset); // a visitor sells at the sample's only till
  if (needsName && "sells" in till.dataset) await askName().then(named).catch(complain);
  offerSwitch();
  if ("sells" in till.dataset) voids.start();
  till.dataset.ready = "";
}
