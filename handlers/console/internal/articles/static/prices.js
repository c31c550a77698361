// Asks before a page is left whose typed prices are not saved.
"use strict";
(() => {
  const form = document.getElementById("prices");
  const wasRefused = document.getElementById("problem") !== null; // then the fields came with the typed prices
  let saving = false;
  form.addEventListener("submit", () => { saving = true; });
  window.addEventListener("pageshow", () => { saving = false; });
  window.addEventListener("beforeunload", (e) => {
    const isTyped = [...form.elements].some((field) => field.name === "price" && field.value !== field.defaultValue);
    if (!saving && (isTyped || wasRefused)) e.preventDefault();
  });
})();
