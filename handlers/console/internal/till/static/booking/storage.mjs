// What the till keeps in the browser.
//
// The keys, the stored members and the channel's messages are released formats. A page reads what an older release has
// stored, and a tab that was opened before an upgrade reads what a newer release stores. Add members, and change none.

/** @import { Entry } from "./api.mjs" */
/** @import { PendingAct } from "./booking.mjs" */
/** @import { CartState } from "./cart.mjs" */
/** @import { DeliveryLine } from "./delivery.mjs" */

/** @typedef {Pick<Storage, "getItem" | "setItem">} WebStorage */

/**
 * @typedef {object} TabState
 * @property {CartState} [cart]
 * @property {DeliveryLine[]} [delivery] The goods that are being received.
 * @property {PendingAct} [pending] The act whose outcome is not known yet.
 * @property {Entry} [last] The last act that was booked.
 * @property {string} [holder] The id of the page that has this state open.
 * @property {string} [floatOfferedFor] The key of the last cart with which a float was offered.
 */

export const channelName = "comanda.till";

const keyPrefix = "comanda.till.";

/** Long enough for a busy device to answer. It is waited out only after a crash, or a tab that was closed in mid-act. */
const holderTimeoutMs = 5000;

/** JSON values by name. Over localStorage it holds what all tabs share: the till's name, parked carts and preferences. */
export class Store {
  #storage;

  /** @param {WebStorage} storage */
  constructor(storage) {
    this.#storage = storage;
  }

  /**
   * @param {string} name
   * @returns {any} null if the value is missing or corrupt.
   */
  get(name) {
    try {
      return JSON.parse(this.#storage.getItem(keyPrefix + name) ?? "null");
    } catch {
      return null;
    }
  }

  /**
   * Throws if the storage is full.
   * @param {string} name
   * @param {unknown} value
   */
  set(name, value) {
    this.#storage.setItem(keyPrefix + name, JSON.stringify(value));
  }
}

/** The state of one browser tab. It survives a reload and a crash. */
export class Tab {
  #store;
  /** @type {TabState} */
  #state;
  /** @type {BroadcastChannel | undefined} */
  #channel;

  /** @param {WebStorage} storage The tab's sessionStorage. */
  constructor(storage) {
    this.#store = new Store(storage);
    this.#state = this.#store.get("tab") ?? {};
  }

  /** @returns {Readonly<TabState>} */
  get state() {
    return this.#state;
  }

  /**
   * Changes some members in one write. A member that is set to undefined is removed.
   * @param {TabState} changes
   * @returns {boolean} false if the storage is full. The change then lasts only until the page is left.
   */
  update(changes) {
    this.#state = { ...this.#state, ...changes };
    try {
      this.#store.set("tab", this.#state);
      return true;
    } catch {
      return false;
    }
  }

  /**
   * Makes this page the holder of the state.
   *
   * A duplicated tab gets a copy of the state while the page that holds it is still open, and so starts empty. After a
   * crash no page answers for the state, and it is kept.
   * @param {BroadcastChannel} channel
   * @param {string} pageId
   */
  async claim(channel, pageId) {
    this.#channel = channel;
    const isCopy = await this.isOpen(this.#state.holder);
    if (isCopy) {
      this.#state = {};
    }
    channel.onmessage = (message) => {
      if (message.data.who === pageId) {
        channel.postMessage({ here: pageId });
      }
    };
    this.update({ holder: pageId });
  }

  /** Call it when the page is left, so that the tab's next page need not wait for an answer. */
  release() {
    this.update({ holder: undefined });
  }

  /**
   * Asks the other tabs whether a page is still open. Call claim first.
   * @param {string | undefined} pageId
   * @returns {Promise<boolean>}
   */
  async isOpen(pageId) {
    const channel = this.#channel;
    if (!channel || pageId === undefined) {
      return false;
    }
    return new Promise((resolve) => {
      /** @param {boolean} isOpen */
      const end = (isOpen) => {
        clearTimeout(timer);
        channel.removeEventListener("message", listen);
        resolve(isOpen);
      };
      /** @param {MessageEvent} message */
      const listen = (message) => message.data.here === pageId && end(true);
      const timer = setTimeout(() => end(false), holderTimeoutMs);
      channel.addEventListener("message", listen);
      channel.postMessage({ who: pageId });
    });
  }
}
