// "Break it" changes several times a second. In place of live.js's swap of the whole <main>, this file changes only the
// parts that differ, so a button stays under the finger and keeps the focus.
"use strict";
(() => {
  const page = document.getElementById("page");
  const say = document.getElementById("say");

  // The gateway's file sends no events, so the page asks. live.js drops the request of a hidden or paused page.
  setInterval(() => page.classList.contains("htmx-request") || htmx.trigger(page, "refresh"), 300);

  // The answer to a press brings a new form before the second half of a double click, so the server would see two acts.
  let last = {};
  page.addEventListener("click", (e) => {
    const place = e.target.closest("button")?.closest("[id]");
    if (place && place === last.place && e.timeStamp - last.at < 500) e.preventDefault();
    last = { place, at: e.timeStamp };
  });

  function follow(part, fresh) {
    for (const name of part.getAttributeNames()) if (!fresh.hasAttribute(name)) part.removeAttribute(name);
    for (const { name, value } of fresh.attributes) if (part.getAttribute(name) !== value) part.setAttribute(name, value);
    if (part.innerHTML === fresh.innerHTML) return;
    const at = document.activeElement;
    part.innerHTML = fresh.innerHTML;
    if (part.id === "news") say.textContent = part.querySelector("p").textContent;
    if (at.isConnected) return;
    const same = [...part.querySelectorAll("a, button")].find((e) => e.outerHTML === at.outerHTML);
    (same ?? part.querySelector("a") ?? document.querySelector("#buttons button")).focus({ preventScroll: true });
  }

  // This listener runs after that of live.js, which holds the page still during a press.
  window.addEventListener("htmx:beforeSwap", (e) => {
    if (e.target !== page || !e.detail.shouldSwap) return;
    e.detail.shouldSwap = false;
    if (e.detail.xhr.status !== 200) return;
    const fresh = new DOMParser().parseFromString(e.detail.xhr.responseText, "text/html");
    for (const part of page.querySelectorAll("[data-follows]")) follow(part, fresh.getElementById(part.id));
  });
})();
