// Keeps the header and a page's tabs on one line each.
"use strict";

// Tabs slide sideways, so the current one is brought to the middle, also after live.js has renewed the page.
(() => {
  function showCurrentTabs() {
    for (const tab of document.querySelectorAll(".tabs [aria-current]")) {
      const line = tab.closest("ul");
      line.scrollLeft = tab.offsetLeft - (line.clientWidth - tab.offsetWidth) / 2;
    }
  }
  showCurrentTabs();
  addEventListener("htmx:afterSwap", showCurrentTabs);
})();

// Entries of the header for which the screen has no room move under More, the last one first.
(() => {
  const more = document.getElementById("more");
  if (!more) return; // the login page, or a cashier's
  const last = more.closest("li"), line = last.parentElement, folded = more.querySelector("ul");
  const entries = [...line.children].filter((entry) => entry !== last);
  const stays = (entry) => entry.hidden || entry.querySelector("[aria-current], [data-needs]:not(:empty)");
  const wraps = () => last.offsetTop > line.firstElementChild.offsetTop;

  let width = 0;
  function fit() {
    width = document.documentElement.clientWidth;
    last.before(...entries);
    for (const entry of [...entries].reverse()) {
      if (wraps() && !stays(entry)) folded.prepend(entry);
    }
  }
  fit();
  addEventListener("menuchange", fit); // live.js has changed the badge
  addEventListener("resize", () => {
    if (document.documentElement.clientWidth !== width) fit(); // a phone's keyboard changes only the height
  });
})();
