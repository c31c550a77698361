// Prints a paper without leaving the page: comandaPrint("KDRTV-12"), comandaPrint("/till/account/CUS-7"), or a link with
// data-print. The paper is put into this page, where only the printer sees it.
"use strict";
(() => {
  const failed = document.currentScript.dataset.failed;
  const waitAtMost = 10000;

  async function load(address) {
    const answer = await fetch(address, { signal: AbortSignal.timeout(waitAtMost) });
    const paper = new DOMParser().parseFromString(await answer.text(), "text/html").querySelector(".slip");
    if (!paper) throw new Error("no paper: " + answer.status); // an error page, or the login
    document.adoptNode(paper);
    await Promise.allSettled([...paper.querySelectorAll("img")].map((logo) => logo.decode()));
    return paper;
  }

  function warn() {
    const notice = Object.assign(document.createElement("p"), { id: "unprinted", className: "also bad", textContent: failed });
    notice.setAttribute("role", "alert");
    (document.querySelector("dialog[open]") ?? document.getElementById("page")).prepend(notice);
  }

  window.comandaPrint = async (what) => {
    const paper = await load(what.startsWith("/") ? what : "/till/paper/" + encodeURIComponent(what)).catch(() => null);
    for (const id of ["printed", "unprinted"]) document.getElementById(id)?.remove();
    if (!paper) return warn();
    // It stays until the next one, since print() returns early on phones.
    const holder = Object.assign(document.createElement("div"), { id: "printed" });
    holder.append(paper);
    document.body.append(holder);
    window.print();
  };

  document.addEventListener("click", (e) => {
    const link = e.target.closest("a[data-print]");
    if (!link || e.ctrlKey || e.metaKey || e.shiftKey) return;
    e.preventDefault();
    window.comandaPrint(link.getAttribute("href"));
  });

  if (new URLSearchParams(location.search).has("print") && document.querySelector(".slip")) window.addEventListener("load", () => window.print());
})();
