// Tells the server of goods that were rung up and not sold.
//
// A void waits in a queue of the device until the server has answered it, so it survives a reload and a closed tab. It is
// sent at least once under one id, which the server books once. Nothing here blocks the till or throws.
//
// A closed tab can't report its cart. So the device keeps a copy of each open cart, which the cart's tab renews. Any tab
// reports a copy that is no longer renewed, unless the cart is parked or its sale has no outcome yet.

import { Fault } from "./api.mjs";
import { lineItem } from "./cart.mjs";
import { keyOf, PendingTabs } from "./pending.mjs";

/** @import { Api, Entry } from "./api.mjs" */
/** @import { CartState, Line, ParkedCart } from "./cart.mjs" */
/** @import { Store, Tab } from "./storage.mjs" */

/**
 * The body of a request to voidsPath.
 * @typedef {object} Notice
 * @property {string} id
 * @property {string} till
 * @property {string} cashier
 * @property {"lowered" | "emptied" | "abandoned"} cause
 * @property {boolean} was_shown
 * @property {string} [cart]
 * @property {object[]} line_items
 */

/**
 * An open cart, as the notice that is due if it is abandoned.
 * @typedef {{notice: Notice, seenAt: number}} WatchedCart
 */

export const voidsPath = "/api/till/voids";

export const tickMs = 15 * 1000;

/** A browser may freeze a hidden tab, which then looks closed. After so long its customer has gone in either case. */
export const abandonedAfterMs = 60 * 60 * 1000;

export class Voids {
  #api;
  #tab;
  #device;
  #tillName;
  #cashier;
  #newId;
  #now;
  /** @type {Promise<void>} */
  #sending = Promise.resolve();
  /**
   * The notices for which the device had no room. They last only as long as the page.
   * @type {Notice[]}
   */
  #unstored = [];

  /**
   * @param {object} options
   * @param {Api} options.api
   * @param {Tab} options.tab
   * @param {Store} options.device
   * @param {() => string} options.tillName
   * @param {() => string} options.cashier
   * @param {() => string} options.newId
   * @param {() => number} options.now
   */
  constructor({ api, tab, device, tillName, cashier, newId, now }) {
    this.#api = api;
    this.#tab = tab;
    this.#device = device;
    this.#tillName = tillName;
    this.#cashier = cashier;
    this.#newId = newId;
    this.#now = now;
  }

  get cashier() {
    return this.#cashier();
  }

  /** Looks for abandoned carts and sends the queue, now and for as long as the page is open. */
  start() {
    this.watch();
    this.#sweep();
    this.send();
    setTimeout(() => this.start(), tickMs);
  }

  /**
   * Reports what a change takes out of a cart. Before the total was shown, a lower price is no void: the sale has it.
   * @param {CartState} before
   * @param {{lines: Line[], priced: Entry | null}} after
   */
  noteChange(before, after) {
    if (after.lines.length === 0) {
      this.noteEmptied(before);
      return;
    }
    const gone = [];
    for (const [i, line] of before.lines.entries()) {
      const j = after.lines.findIndex((other) => other.id === line.id);
      if (j < 0) {
        gone.push(voidLine(line));
        continue;
      }
      const was = before.priced?.line_items[i];
      const is = after.priced?.line_items[j];
      const kept = lineItem(after.lines[j]);
      const wasEdited = JSON.stringify(kept) !== JSON.stringify(lineItem(line)); // and not only repriced
      if (!was || !is || !wasEdited) {
        continue;
      }
      const costsLess = Number(is.total) < Number(was.total);
      const isLessGoods = Number(is.quantity) < Number(was.quantity);
      if (costsLess && (isLessGoods || before.shown)) {
        gone.push({ ...voidLine(line), kept });
      }
    }
    if (gone.length > 0) {
      this.#enqueue({ ...this.#notice("lowered", before), line_items: gone });
    }
  }

  /** @param {CartState} cart */
  noteEmptied(cart) {
    if (cart.lines.length > 0) {
      this.#enqueue(this.#notice("emptied", cart));
      this.forget(cart.key);
    }
  }

  /** Renews the device's copy of this tab's cart. */
  watch() {
    const cart = this.#tab.state.cart;
    if (!cart?.lines.length) {
      return;
    }
    const others = this.#watched.filter(({ notice }) => notice.cart !== cart.key);
    this.#store("watched", [...others, { notice: this.#abandonment(cart), seenAt: this.#now() }]);
  }

  /**
   * Drops the copy of a cart that has ended.
   * @param {string | undefined} key
   */
  forget(key) {
    this.#store("watched", this.#watched.filter(({ notice }) => notice.cart !== key));
  }

  /** How many carts of this device a closing would report. */
  get openCarts() {
    return this.#openNotices().length;
  }

  /** Reports all carts of this device, and ends the parked ones and this tab's. Call it after a closing. */
  abandonAll() {
    this.watch();
    for (const notice of this.#openNotices()) {
      this.#enqueue(notice);
    }
    this.#store("watched", []);
    this.#store("parked", []);
    this.#tab.update({ cart: undefined });
  }

  /**
   * Sends the queue in order, until it is empty or the server is away.
   * @returns {Promise<void>} It never rejects.
   */
  send() {
    this.#sending = this.#sending.then(() => this.#sendAll());
    return this.#sending;
  }

  async #sendAll() {
    for (const notice of [...this.#queued, ...this.#unstored]) {
      const isSettled = await this.#sendOne(notice);
      if (!isSettled) {
        return;
      }
      this.#unstored = this.#unstored.filter((other) => other.id !== notice.id);
      this.#store("voids", this.#queued.filter((other) => other.id !== notice.id));
    }
  }

  /**
   * Reports whether the server has booked the notice, or never will. An expired login is neither.
   * @param {Notice} notice
   */
  async #sendOne(notice) {
    try {
      const entry = await this.#api.call("POST", voidsPath, JSON.stringify(notice));
      return entry?.id === notice.id; // or else a proxy has answered
    } catch (fault) {
      if (!(fault instanceof Fault)) {
        return false;
      }
      const isMalformed = fault.keptNothing && [400, 413].includes(fault.status);
      return Boolean(fault.code) || isMalformed;
    }
  }

  #sweep() {
    const parkedKeys = this.#parked.map((cart) => cart.key);
    const pendingKeys = new PendingTabs(this.#device).all.map(({ pending }) => keyOf(pending));
    for (const { notice, seenAt } of this.#watched) {
      const isStale = Math.abs(this.#now() - seenAt) >= abandonedAfterMs; // the clock may have been set back
      const isKept = [...parkedKeys, ...pendingKeys].includes(notice.cart);
      if (isStale && !isKept) {
        this.#enqueue(notice);
        this.forget(notice.cart);
      }
    }
  }

  /** A cart that an older release has parked has no copy. */
  #openNotices() {
    const notices = this.#watched.map(({ notice }) => notice);
    const unwatched = this.#parked.filter((cart) => !notices.some((notice) => notice.cart === cart.key));
    return [...notices, ...unwatched.map((cart) => this.#abandonment(cart))];
  }

  /**
   * Its id is made of the cart's key, so that two tabs report a cart once.
   * @param {CartState} cart
   */
  #abandonment(cart) {
    const notice = this.#notice("abandoned", cart);
    return cart.key ? { ...notice, id: "abandoned-" + cart.key } : notice;
  }

  /**
   * @param {Notice["cause"]} cause
   * @param {CartState} cart
   * @returns {Notice}
   */
  #notice(cause, cart) {
    return {
      id: this.#newId(),
      till: this.#tillName(),
      cashier: cart.shown?.by ?? this.cashier,
      cause,
      was_shown: Boolean(cart.shown),
      cart: cart.key,
      line_items: cart.lines.map(voidLine),
    };
  }

  /** @param {Notice} notice */
  #enqueue(notice) {
    const isStored = this.#store("voids", [...this.#queued, notice]);
    if (!isStored) {
      this.#unstored.push(notice);
    }
    this.send();
  }

  /** @returns {Notice[]} */
  get #queued() {
    return this.#device.get("voids") ?? [];
  }

  /** @returns {WatchedCart[]} */
  get #watched() {
    return this.#device.get("watched") ?? [];
  }

  /** @returns {ParkedCart[]} */
  get #parked() {
    return this.#device.get("parked") ?? [];
  }

  /**
   * Returns false if the storage is full, which must not stop a sale.
   * @param {string} name
   * @param {unknown[]} list
   */
  #store(name, list) {
    try {
      this.#device.set(name, list);
      return true;
    } catch {
      return false;
    }
  }
}

/**
 * Name and list price serve the server if the article has changed meanwhile.
 * @param {Line} line
 */
function voidLine(line) {
  return { ...lineItem(line), name: line.name, list_price: line.listed };
}
