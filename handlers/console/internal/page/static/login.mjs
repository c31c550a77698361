// Clears and reloads a page when the login for which it was written has changed or ended.
//
// All tabs of a browser share one login. Each stores the one that it has last heard of, so the others know at once, and
// without the server. Only the server knows of a login that was ended elsewhere, so each page also asks it.

const storageKey = "comanda.login";
const loginHeader = "Comanda-Login";
const noLogin = "";

const askEveryMs = 5000;
const answerWithinMs = 3000;

/** A form may itself change the login, and its response then brings the new cookie. A reload would cancel it. */
const formWithinMs = 15000;

/** login is missing on a page that is open to all. reloadAt is set on the response to a form, which a reload would send again. */
const { login, reloadAt } = document.body.dataset;

let formSentAt = -Infinity;
let isLeaving = false;

function leave() {
  if (isLeaving) {
    return;
  }
  isLeaving = true;
  document.title = "comanda";
  document.body.replaceChildren();
  document.body.style.display = "none"; // the page's other scripts may still add to it
  setTimeout(reload, Math.max(0, formSentAt + formWithinMs - performance.now()));
}

function reload() {
  if (reloadAt) {
    location.replace(reloadAt);
  } else {
    location.reload();
  }
}

/** @param {string | null} current null if it is not known. */
function leaveUnlessOwn(current) {
  const isOther = current !== null && current !== login;
  if (login && isOther) {
    leave();
  }
}

/** @param {string} current */
function tellAllTabs(current) {
  try {
    localStorage.setItem(storageKey, current);
  } catch {
    // The storage is full or blocked. The other tabs ask the server soon.
  }
  leaveUnlessOwn(current);
}

function checkStored() {
  try {
    leaveUnlessOwn(localStorage.getItem(storageKey));
  } catch {
    // The storage is blocked.
  }
}

/**
 * @param {number} status
 * @param {string | null} header
 */
function noteResponse(status, header) {
  const current = status === 401 ? noLogin : header;
  if (current !== null) {
    tellAllTabs(current);
  }
}

async function askServer() {
  let response;
  try {
    // With HX-Request it is no use of the session, which an open page would otherwise keep for ever.
    response = await fetch("/login/current", { headers: { "HX-Request": "true" }, signal: AbortSignal.timeout(answerWithinMs) });
  } catch {
    return; // a server that is away has ended no login
  }
  noteResponse(response.status, response.headers.get(loginHeader));
}

function checkOnReturn() {
  checkStored();
  askServer();
}

if (login) {
  tellAllTabs(login);
  setInterval(askServer, askEveryMs);
  addEventListener("storage", (event) => event.key === storageKey && checkStored());
  document.addEventListener("visibilitychange", () => document.hidden || checkOnReturn());
  addEventListener("pageshow", (event) => {
    if (!event.persisted) {
      return;
    }
    formSentAt = -Infinity;
    if (isLeaving) {
      reload();
    }
    checkOnReturn();
  });
  addEventListener("submit", (event) => {
    const isPost = event.target instanceof HTMLFormElement && event.target.getAttribute("method") === "post";
    if (isPost && !event.defaultPrevented) {
      formSentAt = performance.now();
    }
  });
  // A live page's refresh must not put another login's page into this one.
  document.addEventListener("htmx:beforeOnLoad", (event) => {
    const { xhr } = /** @type {CustomEvent<{xhr: XMLHttpRequest}>} */ (event).detail;
    noteResponse(xhr.status, xhr.getResponseHeader(loginHeader));
    if (isLeaving) {
      event.preventDefault();
    }
  });
} else {
  askServer(); // a logout leads to such a page
}
