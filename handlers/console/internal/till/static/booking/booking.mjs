// Books the acts of a till exactly once: sales, returns, payments of debt and moves of cash.
//
// An act gets an idempotency key, and is stored in the tab before it is sent. It is then sent again, byte for byte, until
// the server says what became of it, also after a reload. The server books a key once. If the tab is closed meanwhile, another
// page of the device takes the act over.
//
// The modules of this folder know no page. Storage, network, clock and dialogs are passed in; till.js and till.acts.js
// pass the browser's.

import { Fault, noResponse } from "./api.mjs";
import { Approval } from "./approval.mjs";
import { salesPath } from "./cart.mjs";
import { keyOf, PendingTabs } from "./pending.mjs";

/** @import { Api, Entry } from "./api.mjs" */
/** @import { Cart } from "./cart.mjs" */
/** @import { Store, Tab } from "./storage.mjs" */

/**
 * @typedef {object} PendingAct
 * @property {string} path
 * @property {string} body JSON, with the idempotency key as its member id.
 * @property {number} at When the cashier asked for it, in Unix milliseconds.
 * @property {boolean} [isOfClosedTab] It is overdue at any age, since the cashier may have entered it elsewhere.
 * @property {boolean} [leavesGoods] The tab's cart and delivery are not this act's, and stay whatever becomes of it.
 */

/**
 * @typedef {object} Booked
 * @property {Entry} entry
 * @property {boolean} duplicate The act was booked before the cashier asked for it here, as by a copy of the cart.
 */

/**
 * What booking needs from its page.
 * @typedef {object} BookingView
 * @property {(fault: Fault | null) => void} lock Blocks the page while the outcome is unknown. It is called again with
 *   each failed attempt.
 * @property {() => void} unlock It may be called when the page is not locked.
 * @property {(preview: Entry, at: number) => Promise<boolean>} confirmOverdue Asks whether to book an overdue act now.
 * @property {(approval: Approval, refusal: Fault) => Promise<boolean>} askApproval Reports whether an owner has granted it.
 * @property {(preview: Entry, at: number) => string} droppedText Says that an overdue act is given up.
 * @property {() => string} storageFullText
 */

export const retryDelayMs = 2000;

/** After so long the cashier may have entered the act elsewhere, and the customer may have left. */
export const overdueAfterMs = 3 * 60 * 1000;

export class Booking {
  #api;
  #tab;
  #pendingTabs;
  #view;
  #newId;
  #now;
  #tillName;
  #queryOfAct;
  #isSettling = false;
  #endDelay = () => {};

  /**
   * @param {object} options
   * @param {Api} options.api
   * @param {Tab} options.tab
   * @param {Store} options.device
   * @param {BookingView} options.view
   * @param {() => string} options.newId
   * @param {() => number} options.now
   * @param {() => string} options.tillName
   * @param {(isRetry: boolean) => string} options.queryOfAct What an attempt asks of the receipt printer.
   */
  constructor({ api, tab, device, view, newId, now, tillName, queryOfAct }) {
    this.#api = api;
    this.#tab = tab;
    this.#pendingTabs = new PendingTabs(device);
    this.#view = view;
    this.#newId = newId;
    this.#now = now;
    this.#tillName = tillName;
    this.#queryOfAct = queryOfAct;
  }

  /** Whether an act waits for its outcome. */
  get isPending() {
    return Boolean(this.#tab.state.pending);
  }

  /** Whether an act of any tab does, open or closed. */
  get deviceHasPending() {
    return this.#pendingTabs.all.length > 0;
  }

  /** The last entry that this tab has booked. */
  get last() {
    return this.#tab.state.last;
  }

  /**
   * Books a cart's sale under the cart's key, and empties the cart. If it throws, nothing was booked and the cart stays.
   * @param {Cart} cart
   * @param {{payments: object[], customer_id?: string}} payment
   */
  async sell(cart, payment) {
    return this.#begin(salesPath, { id: cart.key, ...cart.saleRequest(), ...payment });
  }

  /**
   * Books any other act under a new key. If it throws, nothing was booked.
   * @param {string} path
   * @param {object} request
   */
  async book(path, request) {
    return this.#begin(path, { id: this.#newId(), ...request });
  }

  /**
   * Settles the act that an earlier page of this tab has left without an outcome. If it throws, that act was not booked.
   * @returns {Promise<Booked | null>} null if there is no such act.
   */
  async resume() {
    const act = this.#tab.state.pending;
    if (!act || this.#isSettling) {
      return null;
    }
    this.#view.lock(null);
    const copy = this.#pendingTabs.of(act);
    const wasTakenOver = !copy || copy.pending.isOfClosedTab;
    return this.#settle(wasTakenOver ? { ...act, isOfClosedTab: true } : act, true);
  }

  /**
   * Takes over the act of a tab that was closed without its outcome. Call resume next.
   * @param {object} [options]
   * @param {boolean} [options.takesGoods] Whether that tab's goods come along, if this one has none. Pass false while
   *   the cart may be changing.
   * @returns {Promise<boolean>} Whether it has taken one over.
   */
  async adopt({ takesGoods = true } = {}) {
    for (const { holder } of this.isPending ? [] : this.#pendingTabs.all) {
      const isOpen = await this.#tab.isOpen(holder);
      const closed = this.#pendingTabs.all.find((copy) => copy.holder === holder); // another page may have been faster
      if (!closed || isOpen || this.isPending) { // the cashier may have begun an act meanwhile
        continue;
      }
      const pending = { ...closed.pending, isOfClosedTab: true };
      if (takesGoods && !this.#hasGoods) {
        this.#tab.update({ pending, cart: closed.cart, delivery: closed.delivery });
      } else {
        this.#tab.update({ pending: { ...pending, leavesGoods: true } });
      }
      return true;
    }
    return false;
  }

  get #hasGoods() {
    const { cart, delivery } = this.#tab.state;
    return Boolean(cart?.lines.length || delivery?.length);
  }

  /** Ends the delay before the next attempt. */
  retryNow() {
    this.#endDelay();
  }

  /**
   * @param {string} path
   * @param {object} request
   */
  #begin(path, request) {
    if (this.isPending) {
      throw this.#api.fault(noResponse);
    }
    const act = { path, at: this.#now(), body: JSON.stringify({ till: this.#tillName(), ...request }) };
    const isStored = this.#tab.update({ pending: act });
    if (!isStored) {
      // A reload would forget the act, and the cashier would enter it again under another key.
      this.#tab.update({ pending: undefined });
      throw new Error(this.#view.storageFullText());
    }
    return this.#settle(act, false);
  }

  /**
   * Finds the outcome of the pending act, and stores it.
   * @param {PendingAct} act
   * @param {boolean} wasSent Whether an earlier attempt may have reached the server.
   * @returns {Promise<Booked>}
   */
  async #settle(act, wasSent) {
    this.#isSettling = true;
    this.#pendingTabs.put({ ...this.#tab.state, pending: act });
    try {
      let booked = await this.#sendWithApproval(act, wasSent);
      while (!booked.entry.number) {
        act = await this.#renewOverdue(act, booked.entry);
        booked = await this.#sendWithApproval(act, false);
      }
      // One write, so that no reload finds a sold cart without its pending act.
      const usedUp = act.leavesGoods ? null : booked.entry.kind;
      const cart = usedUp === "sale" ? undefined : this.#tab.state.cart;
      const delivery = usedUp === "delivery" ? undefined : this.#tab.state.delivery;
      this.#tab.update({ pending: undefined, last: booked.entry, cart, delivery });
      return booked;
    } catch (fault) {
      this.#tab.update({ pending: undefined, cart: act.leavesGoods ? this.#tab.state.cart : this.#cartAfter(fault) });
      throw fault;
    } finally {
      this.#pendingTabs.remove(act);
      this.#isSettling = false;
    }
  }

  /**
   * Returns the tab's cart as it stays after a refusal. It keeps its key, unless a different sale has used that up: then a
   * copy of the cart was sold, and this one has changed since.
   * @param {unknown} fault
   */
  #cartAfter(fault) {
    const cart = this.#tab.state.cart;
    const keyIsUsedUp = fault instanceof Fault && fault.code === "id_reused";
    if (cart && keyIsUsedUp) {
      return { ...cart, key: this.#newId() };
    }
    return cart;
  }

  /**
   * Sends an act as #sendUntilAnswered does. If it is beyond the cashier's rights, it asks for an approval and sends it again.
   * @param {PendingAct} act
   * @param {boolean} wasSent
   * @returns {Promise<Booked>}
   */
  async #sendWithApproval(act, wasSent) {
    try {
      return await this.#sendUntilAnswered(act, wasSent);
    } catch (fault) {
      const needsApproval = fault instanceof Fault && fault.lacks !== undefined;
      if (!needsApproval) {
        throw fault;
      }
      const approval = await Approval.of(this.#api, act, fault);
      const isGranted = await this.#view.askApproval(approval, fault);
      if (!isGranted) {
        throw fault;
      }
    }
    return this.#sendWithApproval(this.#renew(act), false); // the owner may have taken minutes to come
  }

  /**
   * Sends an act until the server answers with its entry, or throws the fault that proves that it is not booked.
   * The entry of an overdue act that is not booked is a preview, without a number.
   * @param {PendingAct} act
   * @param {boolean} wasSent
   * @returns {Promise<Booked>}
   */
  async #sendUntilAnswered(act, wasSent) {
    try {
      for (;;) {
        const result = await this.#send(act, wasSent);
        if (!(result instanceof Fault)) {
          return { entry: result, duplicate: Boolean(result.repeat) && !wasSent };
        }
        if (provesNotBooked(result, wasSent)) {
          throw result;
        }
        wasSent = true;
        this.#view.lock(result);
        await this.#delay();
      }
    } finally {
      this.#view.unlock();
    }
  }

  /**
   * Makes one attempt. An overdue act is only previewed, which finds its entry if it was booked, and books nothing.
   * @param {PendingAct} act
   * @param {boolean} isRetry
   * @returns {Promise<Entry | Fault>}
   */
  async #send(act, isRetry) {
    const age = Math.abs(this.#now() - act.at); // the clock may have been set back
    // A tab that the browser has frozen looks closed, so another may have asked the cashier about its act.
    const wasTakenOver = isRetry && this.#pendingTabs.of(act)?.holder !== this.#tab.state.holder;
    const isOverdue = act.isOfClosedTab || wasTakenOver || age >= overdueAfterMs;
    const path = isOverdue ? act.path + "?preview=1" : act.path + this.#queryOfAct(isRetry);
    let entry;
    try {
      entry = await this.#api.call("POST", path, act.body);
    } catch (fault) {
      return /** @type {Fault} */ (fault);
    }
    if (entry?.id !== keyOf(act)) {
      return this.#api.fault(noResponse); // a proxy or a captive portal has answered
    }
    return entry;
  }

  /**
   * Returns an overdue act as if it was asked for now, or throws unless the cashier wants it.
   * @param {PendingAct} act
   * @param {Entry} preview
   */
  async #renewOverdue(act, preview) {
    const canBeLate = preview.kind !== "closing"; // an old count says nothing of the drawer as it is now
    const isWanted = canBeLate && await this.#view.confirmOverdue(preview, act.at);
    if (!isWanted) {
      throw new Error(this.#view.droppedText(preview, act.at));
    }
    return this.#renew(act);
  }

  /** @param {PendingAct} act */
  #renew(act) {
    const renewed = { ...act, at: this.#now(), isOfClosedTab: undefined };
    this.#tab.update({ pending: renewed });
    return renewed;
  }

  /** @returns {Promise<void>} */
  #delay() {
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, retryDelayMs);
      this.#endDelay = () => {
        clearTimeout(timer);
        resolve();
      };
    });
  }
}

/**
 * Reports whether a fault shows that no attempt has booked the act.
 *
 * The server looks for the key before it refuses an act or asks for credit, so those faults speak for all attempts. Any
 * other, such as an expired login, speaks only for its own request.
 * @param {Fault} fault
 * @param {boolean} wasSent Whether an earlier attempt may have reached the server.
 */
function provesNotBooked(fault, wasSent) {
  const keyWasLookedUp = Boolean(fault.code) || fault.reason === "credit";
  return keyWasLookedUp || (fault.keptNothing && !wasSent);
}
