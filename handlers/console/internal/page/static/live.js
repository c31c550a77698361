// Reloads a page's <main> when the server reports a change. Pages work without this file: they are then
// reloaded by the visitor or by their meta refresh.
"use strict";
(() => {
  const me = document.currentScript;
  const page = document.getElementById("page");
  const live = document.getElementById("live");
  const say = document.getElementById("say");

  // Shared stands in for the sse extension's EventSource. It shares the browser's one stream, or opens its own
  // where there is no SharedWorker. A hidden or paused page holds no stream.
  class Shared extends EventTarget {
    constructor() {
      super();
      this.readyState = EventSource.CONNECTING;
      this.go();
    }
    go() {
      if (this.port || this.own || this.ended || paused()) return;
      if (window.SharedWorker) {
        this.port = new SharedWorker(me.dataset.worker).port;
        this.port.onmessage = (e) => this.take(e.data);
        this.port.postMessage("join");
        return;
      }
      this.own = new EventSource("/events");
      this.own.onopen = () => this.take({ type: "open" });
      this.own.onerror = () => this.take({ type: this.own.readyState === EventSource.CLOSED ? "refused" : "error" });
      this.own.addEventListener("changed", (e) => this.take({ type: "changed", data: e.data }));
    }
    rest() {
      if (this.port) {
        this.port.postMessage("leave");
        this.port.close();
      }
      if (this.own) this.own.close();
      this.port = this.own = null;
      this.readyState = EventSource.CONNECTING;
    }
    take(m) {
      if (m.type === "changed") return this.dispatchEvent(new MessageEvent("changed", { data: m.data }));
      this.readyState = m.type === "open" ? EventSource.OPEN : EventSource.CONNECTING;
      state(m.type === "open" ? "live" : "lost");
      probe();
      if (m.type === "refused") return refresh(); // the session may have ended: the page then leads to the login
      if (m.type !== "open") return;
      if (this.onopen) this.onopen(new Event("open"));
      refresh(); // catch changes made before the stream opened
    }
    close() {
      this.ended = true;
      this.rest();
    }
  }

  let stream = null;
  let stopped = sessionStorage.getItem("comanda.paused") === "1";
  const paused = () => stopped || document.hidden;
  if (window.htmx) htmx.createEventSource = () => (stream = new Shared());

  // One request at a time, then a pause of ten times its length, so that a costly page is refreshed seldom.
  let under = 0, restUntil = 0, timer = 0;
  function refresh() {
    if (!live || !window.htmx || paused() || timer) return;
    if (held()) {
      missed = pressed;
      return state("held");
    }
    const wait = under ? 200 : Math.max(0, restUntil - performance.now());
    timer = setTimeout(() => {
      timer = 0;
      if (under) return refresh();
      if (!paused() && !held()) htmx.trigger(page, "refresh");
    }, wait);
  }

  // The page holds still while the visitor chooses, types or presses. A button that is replaced between press
  // and release loses its click.
  let pressed = false, missed = false;
  document.addEventListener("pointerdown", () => { pressed = true; }, true);
  for (const name of ["pointerup", "pointercancel"]) {
    document.addEventListener(name, () => setTimeout(() => { // after the click
      pressed = false;
      if (!missed) return;
      missed = false;
      refresh();
    }), true);
  }
  // A field that was changed holds it too, also after the focus has left, until its form is sent or it is as before.
  /** @type {Map<HTMLInputElement, string>} */
  const valuesBefore = new Map();
  page.addEventListener("focusin", (e) => {
    const field = /** @type {HTMLInputElement} */ (e.target);
    if (field.matches("input, textarea, select") && !valuesBefore.has(field)) valuesBefore.set(field, field.value);
  });
  const isEdited = () => [...valuesBefore].some(([field, value]) => field.isConnected && field.value !== value);
  function held() {
    const at = document.activeElement;
    return pressed || isEdited() || !!page.querySelector("#filters[open], input[type=checkbox]:checked") || (page.contains(at) && /^(INPUT|TEXTAREA|SELECT)$/.test(at.tagName) && at.type !== "checkbox");
  }

  document.addEventListener("sse:changed", (e) => {
    e.stopImmediatePropagation(); // refresh() decides when
    refresh();
  }, true);

  let began = 0, open = new Map();
  document.addEventListener("htmx:beforeRequest", (e) => {
    if (e.target !== page) return;
    if (paused() || held()) return e.preventDefault(); // the timer's turn came at a bad moment
    under++;
    began = performance.now();
  });
  document.addEventListener("htmx:afterRequest", (e) => {
    if (e.target !== page || !under) return;
    under--;
    const xhr = e.detail.xhr;
    const outage = mute || !xhr.status; // then the wait says nothing of the page's cost
    restUntil = outage ? 0 : performance.now() + 10 * (performance.now() - began);
    setClock(xhr.getResponseHeader("Comanda-Clock"));
    setNeeds(xhr.getResponseHeader("Comanda-Needs"));
    unread = !answers(xhr.status);
    if (!unread) mute = false;
    showSilence();
    if (!stream || stream.readyState !== EventSource.OPEN) return;
    state(e.detail.successful ? "live" : "lost");
  });

  // A hanging server keeps its stream open, so a visible page asks for itself. It is silent while the process does not
  // answer (mute) or the page can't be read (unread), as with a hanging disk.
  const probeEvery = 2000, probeWithin = 3000;
  const answers = (status) => status > 0 && status < 500; // a proxy says 502 for a server that is gone
  let mute = false, unread = false, probing = false, heard = Date.now();
  async function probe() {
    if (probing || document.hidden) return;
    probing = true;
    const late = new AbortController();
    const limit = setTimeout(() => late.abort(), probeWithin);
    const status = await fetch("/healthz", { signal: late.signal }).then((r) => r.text().then(() => r.status)).catch(() => 0);
    clearTimeout(limit);
    probing = false;
    if (answers(status) && (mute || unread)) refresh();
    mute = !answers(status);
    showSilence();
  }

  // The count in the title and the navigation lies outside <main>, so each refresh brings it in a header.
  function setNeeds(count) {
    if (!count) return;
    const shown = count === "0" ? "" : count;
    document.title = (shown && `(${shown}) `) + document.title.replace(/^\(\d+\+?\) /, "");
    document.querySelectorAll("[data-needs]").forEach((badge) => {
      if (badge.textContent === shown) return;
      badge.textContent = shown;
      if (shown) badge.closest("li")?.removeAttribute("hidden");
      dispatchEvent(new Event("menuchange"));
    });
  }

  // Times are the shop's, whatever the browser's clock and zone are.
  let ahead = 0;
  function setClock(time) {
    if (time) ahead = Date.parse(time + "Z") - Date.now();
  }
  const shopTime = (ms) => writeTime(live.dataset.layout, ms + ahead);

  // showSilence puts the grey sentence in the place of the counter's, or on top of another page, and takes it away again.
  let restore = null;
  function showSilence() {
    const silent = mute || unread;
    if (!silent) heard = Date.now();
    if (silent === !!restore) return;
    page.classList.toggle("silent", silent);
    if (silent) {
      const old = page.querySelector("h1#headline");
      const grey = old ? old.cloneNode() : document.createElement("p");
      grey.className = "headline silent";
      say.textContent = grey.textContent = live.dataset.silent.replace("{time}", shopTime(heard));
      if (old) old.replaceWith(grey);
      else page.prepend(grey);
      restore = () => old ? grey.replaceWith(old) : grey.remove();
    } else {
      restore();
      restore = null;
      say.textContent = page.querySelector("#headline")?.textContent.trim() ?? "";
    }
    state(stream && stream.readyState === EventSource.OPEN ? "live" : "lost");
  }
  if (live) {
    setClock(live.dataset.clock);
    setInterval(probe, probeEvery);
    document.addEventListener("visibilitychange", probe);
  }

  // A refresh replaces <main>, so the focus and the open elements are restored after it.
  let focused = null;
  const names = (el) => el.id ? "#" + CSS.escape(el.id) : el.getAttribute("href") ? el.tagName + '[href="' + CSS.escape(el.getAttribute("href")) + '"]' : el.name ? el.tagName + '[name="' + CSS.escape(el.name) + '"][value="' + CSS.escape(el.value) + '"]' : el.tagName;
  document.addEventListener("htmx:beforeSwap", (e) => {
    if (e.target !== page) return;
    if (held()) { // since it was asked for
      e.detail.shouldSwap = false;
      return refresh();
    }
    if (e.detail.xhr.status === 404) e.detail.shouldSwap = true;
    const at = document.activeElement;
    focused = page.contains(at) && at !== page ? { like: names(at) } : null;
    if (focused) focused.nth = [...page.querySelectorAll(focused.like)].indexOf(at);
    open = new Map([...page.querySelectorAll("details")].map((d, i) => [d.id || i, d.open]));
  });
  document.addEventListener("htmx:afterSwap", (e) => {
    if (e.target !== page) return;
    valuesBefore.clear();
    page.querySelectorAll("details").forEach((d, i) => { d.open = !!open.get(d.id || i); });
    if (focused) page.querySelectorAll(focused.like)[focused.nth]?.focus({ preventScroll: true });
    const headline = page.querySelector("#headline");
    if (headline && say.textContent !== headline.textContent.trim()) say.textContent = headline.textContent.trim();
    ready();
  });

  // The words beside the pause button.
  const box = document.getElementById("livebox");
  function state(name) {
    if (!box) return;
    if (mute || unread) name = "silent";
    const shown = box.querySelector("#livestate"); // the page is emptied when its login ends
    shown.textContent = stopped ? shown.dataset.off : shown.dataset[name];
    shown.className = stopped ? "off" : name;
  }
  function button() {
    const b = document.getElementById("livepause");
    b.textContent = stopped ? b.dataset.go : b.dataset.pause;
    b.setAttribute("aria-pressed", String(stopped));
  }
  function turn() {
    if (!stream) return;
    if (paused()) return stream.rest();
    stream.go();
    refresh();
  }
  if (box) {
    box.hidden = false;
    button();
    state("lost");
    document.getElementById("livepause").addEventListener("click", () => {
      stopped = !stopped;
      sessionStorage.setItem("comanda.paused", stopped ? "1" : "0");
      button();
      state("lost");
      turn();
    });
    document.addEventListener("visibilitychange", turn);
    window.addEventListener("pagehide", () => stream && stream.rest());
    window.addEventListener("pageshow", (e) => e.persisted && turn());
  }

  // The rail: how many are chosen, and all of them at once.
  function chosen() {
    const shown = document.getElementById("chosen");
    if (!shown) return;
    const n = page.querySelector("input[name=all]:checked")?.dataset.count ?? page.querySelectorAll("td.pick input:checked").length;
    shown.textContent = n ? shown.dataset.some.replace("{n}", n) : shown.dataset.none;
    if (!n) refresh();
  }
  function ready() {
    const head = page.querySelector("table.rows th:first-child .sr");
    const picks = page.querySelectorAll("td.pick input");
    if (head && picks.length && !page.querySelector("#all")) {
      const label = document.createElement("label");
      const all = document.createElement("input");
      all.type = "checkbox";
      all.id = "all";
      label.append(all, head);
      page.querySelector("table.rows th:first-child").append(label);
      all.addEventListener("change", () => {
        page.querySelectorAll("td.pick input").forEach((p) => { p.checked = all.checked; });
        chosen();
      });
    }
    const print = document.getElementById("print");
    if (print) {
      print.hidden = false;
      print.onclick = () => window.print();
    }
  }
  page.addEventListener("change", (e) => {
    const matching = page.querySelector(".choosing input[name=all]");
    if (!e.target.closest(".choosing")) return;
    if (e.target === matching) page.querySelectorAll("td.pick input, #all").forEach((p) => { p.checked = matching.checked; });
    else if (matching) matching.checked = false;
    chosen();
  });
  window.addEventListener("pageshow", () => { if (page.querySelector(".choosing input:checked")) chosen(); }); // Back restores the choice
  ready();
})();
