// The server, the browser and the cashier of the booking's tests. e2e/browser runs the same code against the real ones.

import { Api } from "../static/booking/api.mjs";
import { Booking, retryDelayMs } from "../static/booking/booking.mjs";
import { Cart } from "../static/booking/cart.mjs";
import { Delivery } from "../static/booking/delivery.mjs";
import { Store, Tab } from "../static/booking/storage.mjs";
import { Voids, voidsPath } from "../static/booking/voids.mjs";

export const milk = { sku: "MILK", name: "Milk", unit: "piece", quantity: "1" };
export const bread = { sku: "BREAD", name: "Bread", unit: "piece", quantity: "1" };
export const inCash = { payments: [{ way: "cash", amount: "" }] };

function json(status, body) {
  return new Response(JSON.stringify(body), { status });
}

function refusal(code, more) {
  return json(409, { type: "/problems/conflict", refusal: { code, ...more } });
}

// A failure takes the place of the server for one request. It gets a function that lets the server handle the request.

export function requestLost() {
  throw new TypeError("network error");
}

export function responseLost(handle) {
  handle();
  throw new TypeError("network error");
}

export function problem(status, members) {
  return () => json(status, { type: "/problems/any", ...members });
}

/** Books each id once, as comanda does: it looks for the id before it checks anything else. */
export class Server {
  prices = { MILK: 28, BREAD: 45 };
  journal = [];
  /** The requests that carried an act, as {path, body}. Those that only price a cart are left out. */
  attempts = [];
  /** What happens to the next attempts, in order. */
  failures = [];
  /** With {total, pin}, an act above that total needs an approval by that PIN. */
  limit = null;
  #approved = new Set();
  /** The voids by their ids, and what happens to the next requests that carry one. */
  voids = new Map();
  voidFailures = [];
  #requestsById = new Map();

  fetch = async (path, { body }) => {
    const request = JSON.parse(body);
    if (path === voidsPath) {
      const failure = this.voidFailures.shift();
      return failure ? failure(() => this.#handleVoid(request)) : this.#handleVoid(request);
    }
    const handle = () => this.#handle(path, request);
    if (!request.till) {
      return handle();
    }
    this.attempts.push({ path, body });
    const failure = this.failures.shift();
    return failure ? failure(handle) : handle();
  };

  get totals() {
    return this.journal.map((entry) => entry.total);
  }

  #approve({ kind, id, digest, name, pin }) {
    if (pin !== this.limit.pin) {
      return refusal("wrong_pin");
    }
    this.#approved.add([kind, id, digest].join());
    return json(200, { name });
  }

  #handleVoid(request) {
    const isSold = this.journal.some((entry) => entry.id === request.cart);
    if (request.cause === "abandoned" && isSold) {
      return refusal("cart_sold");
    }
    this.voids.set(request.id, request);
    return json(201, { id: request.id });
  }

  #handle(path, request) {
    if (path === "/api/till/approvals") {
      return this.#approve(request);
    }
    const content = JSON.stringify(Object.entries(request).sort());
    const first = this.journal.find((entry) => entry.id === request.id);
    if (first && this.#requestsById.get(request.id) !== content) {
      return refusal("id_reused", { name: first.number });
    }
    if (first) {
      return json(200, { ...first, repeat: true });
    }

    const lines = [];
    let total = Number(request.amount ?? 0);
    for (const item of request.line_items ?? []) {
      const price = item.price ?? this.prices[item.sku];
      if (price === undefined) {
        return refusal("unknown_article", { line: lines.length + 1 });
      }
      const lineTotal = price * item.quantity;
      lines.push({ name: item.name ?? item.sku, quantity: item.quantity, price: String(price), total: String(lineTotal) });
      total += lineTotal;
    }
    if (request.total && request.total !== String(total)) {
      return refusal("total_changed");
    }

    const kind = request.kind ?? (path.startsWith("/api/till/deliveries") ? "delivery" : "sale");
    const entry = { id: request.id, kind, line_items: lines, total: String(total) };
    if (path.endsWith("?preview=1")) {
      return json(200, entry);
    }
    const needsApproval = this.limit && total > this.limit.total;
    if (needsApproval && !this.#approved.has([kind, request.id, content].join())) {
      return refusal("needs_approval", { lacks: ["discount"], digest: content });
    }
    entry.number = "T-" + (this.journal.length + 1);
    this.journal.push(entry);
    this.#requestsById.set(request.id, content);
    return json(201, entry);
  }
}

/** A localStorage or a sessionStorage. */
export class MemoryStorage {
  isFull = false;
  /** A copy of the storage after each write, which is what a crash at that moment would leave. */
  history = [];
  #items;

  constructor(items = []) {
    this.#items = new Map(items);
  }

  getItem(key) {
    return this.#items.get(key) ?? null;
  }

  setItem(key, value) {
    if (this.isFull) {
      throw new Error("the quota is exceeded");
    }
    this.#items.set(key, value);
    this.history.push(this.copy());
  }

  copy() {
    return new MemoryStorage(this.#items);
  }
}

/** One server and one browser. Its timers are virtual. */
export class Shop {
  server = new Server();
  localStorage = new MemoryStorage();
  cashier = "beto";
  time = Date.UTC(2027, 0, 4);
  #ids = 0;

  constructor(t) {
    this.timers = t.mock.timers;
    this.timers.enable();
  }

  newId = () => "id-" + ++this.#ids;
  queryOfAct = () => "";

  /** Opens a page in a new tab, or in the tab with this sessionStorage. */
  open(sessionStorage = new MemoryStorage()) {
    return new Page(this, sessionStorage);
  }

  /** Opens a page, and adds lines to its cart. */
  async openWith(...lines) {
    const page = this.open();
    for (const line of lines) {
      await page.cart.add(line);
    }
    return page;
  }
}

/** A page of the till. It records what the cashier sees, and a test may replace the cashier's answers. */
class Page {
  isLocked = false;
  cartFault = null;
  overdueQuestions = 0;
  wantsOverdue = false;
  confirmLine = () => {};
  askApproval = async () => false;
  /** Runs after each failed attempt. By default the delay passes at once. */
  whileWaiting = () => this.#shop.timers.tick(retryDelayMs);
  #shop;

  constructor(shop, sessionStorage) {
    this.#shop = shop;
    this.sessionStorage = sessionStorage;
    this.tab = new Tab(sessionStorage);

    const api = new Api({ fetch: shop.server.fetch, newId: shop.newId, describe: (status) => "status " + status });
    const shared = { api, tab: this.tab, newId: shop.newId, now: () => shop.time };
    const cartView = {
      showFault: (fault) => {
        this.cartFault = fault;
      },
      confirmLine: async (line, priced) => this.confirmLine(line, priced),
      priceChangedText: (name, was, now) => `${name}: ${was} to ${now}`,
    };
    const bookingView = {
      lock: (fault) => {
        this.isLocked = true;
        if (fault) {
          queueMicrotask(() => this.whileWaiting());
        }
      },
      unlock: () => {
        this.isLocked = false;
      },
      confirmOverdue: async () => {
        this.overdueQuestions++;
        return this.wantsOverdue;
      },
      droppedText: () => "dropped",
      askApproval: (approval, refused) => this.askApproval(approval, refused),
      storageFullText: () => "storage full",
    };
    const device = new Store(shop.localStorage);
    const cashier = shop.cashier;
    this.voids = new Voids({ ...shared, device, tillName: () => "1", cashier: () => cashier });
    this.cart = new Cart({ ...shared, device, voids: this.voids, view: cartView });
    this.delivery = new Delivery(shared);
    this.booking = new Booking({ ...shared, device, tillName: () => "1", queryOfAct: shop.queryOfAct, view: bookingView });
  }

  sell() {
    return this.booking.sell(this.cart, inCash);
  }

  /** Starts an act whose first attempt fails so, and returns while the page waits for the second. Time stands still. */
  async leaveUnanswered(failure, act = () => this.sell()) {
    this.#shop.server.failures.push(failure);
    await new Promise((resolve) => {
      this.whileWaiting = resolve;
      this.outcome = act();
    });
  }

  /** Returns the page that a reload shows. This page can't write to its storage. */
  reload() {
    return this.#shop.open(this.sessionStorage.copy());
  }
}
