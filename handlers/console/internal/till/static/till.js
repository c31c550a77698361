// What the till's pages share: words, elements, the API, and the state of the device and the tab.
// The server works out every amount. Plain http under a network name must do, so no secure-context API is used.
import { Api, Fault } from "./booking/api.mjs";
import { Numbers } from "./booking/numbers.mjs";
import { Store, Tab } from "./booking/storage.mjs";

export const till = document.getElementById("till");
const words = JSON.parse(till.dataset.words);
export const byId = (id) => document.getElementById(id);
export const say = (id, values = {}) => (words[id] ?? id).replace(/{{\.(\w+)}}/g, (_, name) => values[name] ?? "");
export const sleep = (ms) => new Promise((done) => setTimeout(done, ms));
export const newKey = () => [...crypto.getRandomValues(new Uint8Array(16))].map((b) => b.toString(16).padStart(2, "0")).join("");

// h makes an element. Children that are text stay text, and those that are false or missing are left out.
export function h(tag, attributes = {}, ...children) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === "function") element.addEventListener(name, value);
    else if (value || value === "") element.setAttribute(name, value === true ? "" : value);
  }
  return fill(element, ...children);
}
export function fill(element, ...children) {
  element.replaceChildren(...children.flat(3).filter(Boolean));
  return element;
}
// A button with a key is pressed by that key too.
export const button = (label, click, { key, ...attributes } = {}) =>
  h("button", { type: "button", click, "aria-keyshortcuts": key, ...attributes }, label, key && h("kbd", { "aria-hidden": "true" }, key));

export const numbers = new Numbers({
  region: till.dataset.region,
  currency: { code: till.dataset.currency, sign: till.dataset.sign, zero: till.dataset.zero },
  question: (readings) => say("till.which_number", readings),
});
export const figure = (text) => numbers.figure(text);
// signOf is the symbol of the shop's only currency, and otherwise the currency's code.
export const signOf = (currency) => currency === till.dataset.currency ? till.dataset.sign : currency;
// withCurrency writes an amount as the other pages do: the region says on which side the currency's sign stands.
export function withCurrency(text, currency) {
  const places = text.split(".")[1]?.length ?? 0;
  const currencyDisplay = signOf(currency) === currency ? "code" : "narrowSymbol";
  const options = { style: "currency", currency, currencyDisplay, minimumFractionDigits: places, maximumFractionDigits: places };
  const parts = new Intl.NumberFormat(till.dataset.region, options).formatToParts(text);
  return parts.map((part) => part.type === "currency" ? signOf(currency) : part.value).join("");
}
export const isZero = (text) => !/[1-9]/.test(text ?? "");
export const measure = (quantity, unit) => numbers.measure(quantity, unit);

// Times are the shop's. A zone that the server can't name is given by its present offset.
export const moment = (ms) => writeTime(till.dataset.layout, ms + Number(till.dataset.offset), till.dataset.zone);

// describe is the cashier's sentence for a request that has failed.
function describe(status, { refusal, reason, detail, maybe_kept }) {
  const { code, name, amount } = refusal ?? {};
  if (code) return say("till.refused." + code, { Name: name, Amount: amount && code !== "code_taken" ? figure(amount) : amount });
  if (status === 401) return say("till.fault.login");
  if (status === 403) return say("till.fault.role");
  if (reason === "credit") return say("till.fault.credit");
  if (reason === "disk-full") return say("till.fault.full");
  if ((reason === "disk" || reason === "restore") && !maybe_kept) return say("till.fault.file");
  return detail ? say("till.fault.other", { Detail: detail }) : say("till.fault.silent");
}

export const api = new Api({ fetch: (path, init) => fetch(path, init), newId: newKey, describe });

// newest wraps a question so that only the answer to its last asking is shown. drop discards the answers under way.
export function newest(question, show, fail = complain) {
  let turn = 0;
  const asking = (...args) => {
    const mine = ++turn;
    return question(...args).then((answer) => mine === turn && show(answer, ...args), (fault) => mine === turn && fail(fault));
  };
  return Object.assign(asking, { drop: () => turn++ });
}
export function complain(fault) {
  byId("fault").textContent = fault?.message ?? "";
  if (fault && !(fault instanceof Fault)) console.error(fault);
}

export const device = new Store(localStorage);
export const tab = new Tab(sessionStorage);
export const tillName = () => device.get("name") ?? "1";
