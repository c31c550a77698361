// The lines of a delivery that is being received. They are kept in the tab, and Booking empties them when it has booked them.

/** @import { Api } from "./api.mjs" */
/** @import { Tab } from "./storage.mjs" */

/**
 * @typedef {object} DeliveryLine
 * @property {string} sku
 * @property {string} name
 * @property {string} unit
 * @property {string} quantity Decimal text, as the server has read it.
 */

export const deliveriesPath = "/api/till/deliveries";

export class Delivery {
  #api;
  #tab;

  /** @param {{api: Api, tab: Tab}} options */
  constructor({ api, tab }) {
    this.#api = api;
    this.#tab = tab;
  }

  /** @returns {DeliveryLine[]} */
  get lines() {
    return this.#tab.state.delivery ?? [];
  }

  /**
   * Adds a line, or with an index replaces one. The server checks it first; if this throws, nothing has changed.
   * @param {{sku: string, name: string, unit: string}} article
   * @param {string} quantity
   * @param {number} [index]
   */
  async put({ sku, name, unit }, quantity, index) {
    const preview = await this.#api.preview(deliveriesPath, { line_items: [{ sku, quantity }] });
    const lines = [...this.lines];
    lines[index ?? lines.length] = { sku, name, unit, quantity: preview.line_items[0].quantity };
    this.#tab.update({ delivery: lines });
  }

  /** @param {number} index */
  remove(index) {
    this.#tab.update({ delivery: this.lines.filter((_, i) => i !== index) });
  }

  /** @param {string} note */
  request(note) {
    return { line_items: this.lines.map(({ sku, quantity }) => ({ sku, quantity })), note };
  }
}
