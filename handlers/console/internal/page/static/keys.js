// The keyboard's shortcuts and the menu "More". No key sends a form.
"use strict";
(() => {
  const help = document.getElementById("keys");
  if (!help) return; // the login page
  const page = document.getElementById("page");
  const more = document.getElementById("more");
  const search = document.getElementById("q");

  // Speech input sets off single keys by accident, so they can be turned off (WCAG 2.1.4).
  const on = document.getElementById("keys-on");
  on.checked = localStorage.getItem("comanda.keys") !== "off";
  on.addEventListener("change", () => localStorage.setItem("comanda.keys", on.checked ? "on" : "off"));
  const opener = document.getElementById("keys-open");
  opener.hidden = false;
  opener.addEventListener("click", () => help.showModal());

  document.addEventListener("click", (e) => { if (!more.contains(e.target)) more.open = false; });
  document.addEventListener("focusin", (e) => { if (!more.contains(e.target)) more.open = false; });
  window.addEventListener("pagehide", () => { more.open = false; });

  const rowSelector = ".list > li, table.rows tbody tr";
  const linkOf = (row) => row.querySelector("a.row") ?? row.querySelector("a");
  const inSight = (row) => row.getBoundingClientRect().top >= 0 && row.getBoundingClientRect().top < innerHeight;

  // step moves the focus by one row, or to the first row in sight. Without such a row the arrow scrolls as usual.
  function step(by) {
    const all = more.open ? more.querySelectorAll("li") : page.querySelectorAll(rowSelector);
    const rows = [...all].filter((row) => linkOf(row) && !row.closest("details:not([open])"));
    const at = rows.findIndex((row) => row.contains(document.activeElement));
    const next = at >= 0 ? rows[at + by] : by > 0 && rows.find(inSight);
    if (next) linkOf(next).focus();
    return !!next;
  }
  function press(element) {
    element?.click();
    return !!element;
  }
  // Turning the page would lose the chosen rows.
  const turn = (rel) => !page.querySelector(".pick :checked") && press(page.querySelector(`a[rel~=${rel}]`));

  // Each returns false if it leaves the key to the browser.
  const keys = {
    "/": () => { search.focus(); search.select(); },
    "?": () => help.showModal(),
    x: () => press(document.activeElement.closest(rowSelector)?.querySelector("input[type=checkbox]")),
    ArrowDown: () => step(1),
    ArrowUp: () => step(-1),
    ArrowLeft: () => turn("prev"),
    ArrowRight: () => turn("next"),
  };

  function leave() {
    if (document.activeElement === search) page.focus({ preventScroll: true });
    if (!more.open) return;
    more.open = false;
    more.querySelector("summary").focus();
  }

  document.addEventListener("keydown", (e) => {
    if (help.open || e.isComposing) return;
    if (e.key === "Escape") return leave();
    const modified = e.ctrlKey || e.metaKey || e.altKey || (e.shiftKey && e.key.length > 1); // "/" is Shift+7 in Spanish
    const typing = e.target.matches("input:not([type=checkbox]), textarea, select, pre") && !(e.target === search && e.key === "ArrowDown");
    if (on.checked && !modified && !typing && keys[e.key] && keys[e.key]() !== false) e.preventDefault();
  });
})();
