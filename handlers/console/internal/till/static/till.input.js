// How a cashier puts things in: keys, scanners, the keypad and dialogs.
// A scanner is a fast keyboard that ends with Enter, so Enter books nothing. F2 or a press on the button does.
import { button, byId, figure, fill, h, newest, numbers, say, sleep, till } from "./till.js";

export const touchy = matchMedia("(pointer: coarse)").matches;
const dialogs = []; // the open ones, the topmost last
const inFront = () => dialogs.at(-1) ?? till;
export const textField = "input:not([type=checkbox], [type=radio]), textarea, select";
const fieldOf = (scope) => scope.contains(scope.lastField) ? scope.lastField : scope.querySelector("input[type=text]");
export const goHome = () => (dialogs.length ? fieldOf(inFront()) : byId("scan"))?.focus({ preventScroll: true });

// typing is the last key. run counts the characters up to it that came faster than fingers type, and scanned those before it.
export const typing = { key: "", at: 0, run: 0, scanned: 0 };
const scannerGap = 40, doubledWithin = 400;

// quiet waits for a pause in typing, so that a dialog does not cut a scan in two.
export async function quiet() {
  while (typing.key.length === 1 && performance.now() - typing.at < 150) await sleep(30);
}

document.addEventListener("keydown", (e) => {
  if (["Shift", "Control", "Alt", "AltGraph", "CapsLock"].includes(e.key) || !e.key || byId("keys")?.open) return;
  const before = typing.key, gap = e.timeStamp - typing.at, run = gap < scannerGap ? typing.run : 0;
  Object.assign(typing, { key: e.key, at: e.timeStamp, run: e.key.length === 1 ? run + 1 : 0, scanned: run });
  const stop = () => {
    e.preventDefault();
    e.stopPropagation();
  };
  if (dialogs.length && !e.target.matches("input") && /^(Enter| )$/.test(e.key) && before.length === 1 && gap < doubledWithin) {
    stop(); // a scan that has found no field presses no button
    inFront().querySelector("[role=alert]")?.replaceChildren(say("till.scan_left"));
  } else if (e.key === "Enter") {
    const byHand = before === "Tab" && gap > 100;
    if (before === "Enter" && gap < doubledWithin || e.repeat || e.target.matches(".confirms") && !byHand) stop();
  } else if (e.ctrlKey && e.key === "j") { // a scanner's line feed
    stop();
  } else if (/^F[24789]$/.test(e.key)) {
    stop();
    if (!e.repeat) inFront().querySelector(`[aria-keyshortcuts=${e.key}]:not([hidden], [hidden] *)`)?.click();
  } else if (/^\S$/.test(e.key) && !e.ctrlKey && !e.metaKey && !e.altKey && !e.target.matches(textField)) {
    goHome(); // the character lands in the field, and is none of the console's shortcuts
    e.stopPropagation();
  }
}, true);

// A press leaves the focus in the field. The second click of a double one must not hit what the first has uncovered.
document.addEventListener("mousedown", (e) => e.target.closest("#till button, .till-dialog button") && e.preventDefault());
let clickedIn;
document.addEventListener("click", (e) => {
  if (e.detail > 1 && clickedIn !== inFront()) {
    e.preventDefault();
    e.stopPropagation();
  } else if (e.detail) clickedIn = inFront();
}, true);

// keypad types into a field. more are further keys, or buttons.
export function keypad(field, ...more) {
  const type = (key) => () => {
    const f = field(), from = f.selectionStart, to = f.selectionEnd;
    if (key === "⌫") f.setRangeText("", from === to ? Math.max(0, from - 1) : from, to, "end");
    else f.setRangeText(key, from, to, "end");
    f.focus({ preventScroll: true });
    f.dispatchEvent(new Event("input", { bubbles: true }));
  };
  const keys = [..."789456123", figure("0.5")[1], "0", "⌫", ...more];
  return h("div", { class: "keypad" }, keys.map((key) => key instanceof Node ? key : button(key, type(key), { tabindex: "-1", "aria-label": key === "⌫" && say("till.erase") })));
}

// modal opens a dialog. result is what end is given, or null if the cashier leaves. Esc does nothing while it is firm.
export function modal({ id, title, firm }, ...children) {
  const dialog = h("dialog", { id, class: "till-dialog", "aria-label": title }, h("h2", {}, title), children);
  let end;
  const result = new Promise((resolve) => end = (value = null) => {
    if (!dialogs.includes(dialog)) return;
    dialogs.splice(dialogs.indexOf(dialog), 1);
    dialog.close();
    dialog.remove();
    if (document.activeElement.matches(textField)) document.activeElement.blur(); // Chromium gives the focus back without a caret
    goHome();
    resolve(value);
  });
  dialog.addEventListener("close", () => dialog.isConnected && firm?.() ? dialog.showModal() : end());
  dialog.addEventListener("keydown", (e) => {
    if (e.key !== "Escape") return;
    e.preventDefault();
    if (!firm?.()) end();
  });
  dialog.addEventListener("focusin", (e) => { if (e.target.type === "text") dialog.lastField = e.target; });
  dialogs.push(dialog);
  document.body.append(dialog);
  dialog.showModal();
  goHome();
  fieldOf(dialog)?.select();
  return { dialog, end, result };
}

/**
 * What a field holds. A number's value and hint are decimal text, as the API has it.
 * @typedef {object} FieldKind
 * @property {boolean} [money]
 * @property {string} [unit] That of a quantity.
 * @property {boolean} [percent]
 * @property {boolean} [number] Digits that ask does not read, such as a PIN.
 * @property {string} [typed] In place of a value: a text that has not been read yet.
 */

/** @param {FieldKind} field */
const holdsNumber = (field) => Boolean(field.money || field.unit || field.percent || field.number);

/**
 * @param {FieldKind} field
 * @param {string} text
 */
function readField(field, text) {
  if (field.money) return numbers.readAmount(text);
  if (field.unit) return numbers.readQuantity(text, field.unit);
  return field.percent ? numbers.readPercent(text) : text;
}

export function fieldRow(field) {
  const { name, label, value = "", typed, choices, hint, most = 200 } = field;
  const number = holdsNumber(field);
  const shown = (text) => number && text ? numbers.decimal(text) : text;
  if (choices) {
    return h("div", { class: "choices", role: "radiogroup", "aria-label": label }, choices.map(([choice, text]) =>
      h("label", {}, h("input", { type: "radio", name, value: choice, checked: choice === value }), text)));
  }
  return h("label", { class: "field" }, h("span", {}, label), h("input", {
    type: "text", name, value: typed ?? shown(value), placeholder: shown(hint), maxlength: most, autocomplete: "off", spellcheck: "false",
    class: number && "number", inputmode: number && (touchy ? "none" : "decimal"),
  }));
}

// ask shows a form until submit returns without a fault, and gives its result, or null.
// submit gets the numbers as they were read, and onInput as they are typed.
// A form that books is sent by F2 or its button alone. onScan takes a barcode that lands in a field.
// pass is the label for leaving a form that is only an offer. Such a form is left by sending it empty too, also by Enter.
export function ask({ id, title, lead, fields = [], extra, fault, ok = say("till.ok"), pass, books, submit = () => true, onInput, onScan }) {
  let busy = false;
  const wrong = h("p", { class: "wrong", role: "alert" }, fault?.message);
  const values = () => Object.fromEntries([...new FormData(form)].map(([name, value]) => [name, value.trim()]));
  const read = (typed) => Object.fromEntries(fields.map((f) => [f.name, readField(f, typed[f.name])]));
  const lacking = () => fields.find((f) => f.need && !values()[f.name]);
  const passedBy = () => pass && !Object.values(values()).some(Boolean);
  async function send() {
    if (busy) return;
    if (passedBy()) return end();
    if (lacking()) {
      wrong.textContent = say("till.needed", { Field: lacking().label });
      return form.elements[lacking().name].focus();
    }
    busy = true;
    try {
      end(await submit(read(values())));
    } catch (refused) {
      wrong.textContent = refused.message;
      goHome();
      fieldOf(dialog)?.select();
    }
    busy = false;
  }
  // A phone has no F2, and the style sheet hides the names of keys there.
  function howToConfirm() {
    const showsKeys = getComputedStyle(form.querySelector(".confirms kbd")).display !== "none";
    return showsKeys ? say("till.press_f2") : say("till.press_button", { Name: ok });
  }
  function enter(field) {
    const text = field.value.trim();
    if (field.type === "text" && (/^\d{11,}$/.test(text) || field.matches(".number") && typing.scanned >= 3 && !/[.,]/.test(text))) {
      field.value = "";
      onInput?.(values(), form);
      onScan?.(text);
      wrong.textContent = onScan ? say("till.scan_waits", { Name: text }) : say("till.refused.scanned", { Name: text });
    } else if (lacking() && form.elements[lacking().name] !== field) form.elements[lacking().name].focus();
    else if (books && !passedBy()) wrong.textContent ||= howToConfirm();
    else send();
  }
  function keydown(e) {
    const radios = [...form.querySelectorAll("[type=radio]")], by = { ArrowDown: 1, ArrowUp: -1 }[e.key];
    if (!e.target.matches("input") || e.isComposing) return;
    if (e.key === "Enter") enter(e.target);
    else if (by && radios.length && e.target.type === "text") radios.at((radios.findIndex((r) => r.checked) + by) % radios.length).click();
    else return;
    e.preventDefault();
  }
  function input() {
    wrong.textContent = "";
    onInput?.(values(), form);
  }
  const hasKeypad = fields.some(holdsNumber);
  const form = h("form", { keydown, input, submit: (e) => e.preventDefault() },
    h("div", { class: hasKeypad && "with-keypad" }, h("div", {}, lead && h("p", {}, lead), fields.map(fieldRow), extra), hasKeypad && keypad(() => fieldOf(dialog))),
    h("div", { class: "ends" }, wrong, button(pass ?? say("till.cancel"), () => busy || end()), button(ok, send, { class: books ? "primary confirms" : "primary", key: books && "F2" })));
  const { dialog, end, result } = modal({ id, title, firm: () => busy }, form);
  if (!fields.length) form.querySelector(".primary").focus();
  onInput?.(values(), form);
  return result;
}

// mark moves the mark of a list of buttons by some places, and returns the marked one.
export function mark(list, by = 0) {
  const all = [...list.querySelectorAll("button")], at = all.findIndex((b) => b.matches(".marked"));
  if (!by) return all[at];
  const next = all[Math.max(0, Math.min(all.length - 1, at + by))];
  all[at]?.classList.remove("marked");
  next?.classList.add("marked");
  next?.scrollIntoView({ block: "nearest" });
  return next;
}

// choose gives the value of one of the things that find returns for a text, or null. another offers to make a new
// thing of the typed text.
export function choose({ title, label, none, noneAtAll = none, find, another }) {
  const list = h("div", { class: "picks" }), row = fieldRow({ name: "q", label }), field = row.querySelector("input");
  const look = newest(find, (found) => {
    fill(list, found.length ? found.map((f) => button([h("b", {}, f.label), h("span", {}, f.detail)], () => end(f.value))) : h("p", {}, field.value.trim() ? none : noneAtAll));
    mark(list, 1);
  }, (fault) => fill(list, h("p", { class: "wrong" }, fault.message)));
  let looking = look("");
  if (touchy) field.inputMode = "none";
  field.addEventListener("pointerdown", () => field.inputMode = "text");
  field.addEventListener("input", () => looking = look(field.value.trim()));
  field.addEventListener("keydown", (e) => {
    if (e.key === "Enter") looking.then(() => mark(list)?.click());
    else if (e.key === "ArrowDown" || e.key === "ArrowUp") mark(list, e.key === "ArrowDown" ? 1 : -1);
    else return;
    e.preventDefault();
  });
  let making = false;
  async function makeAnother() {
    if (making) return;
    making = true;
    try {
      const made = await another.make(field.value.trim());
      if (made) end(made);
      else looking = look(field.value.trim()); // it may have been made without an answer
    } catch (fault) {
      fill(list, h("p", { class: "wrong" }, fault.message));
    }
    making = false;
  }
  const ends = h("div", { class: "ends" }, button(say("till.cancel"), () => end()), another && button(another.label, makeAnother, { id: "another", key: "F4" }));
  const { end, result } = modal({ id: "choose", title }, row, list, ends);
  return result;
}

// On a touch screen the field has the focus for the scanner, and calls up the screen's keyboard only when it is tapped.
if (touchy && byId("scan")) {
  byId("scan").inputMode = "none";
  byId("scan").addEventListener("pointerdown", (e) => e.target.inputMode = "search");
}
