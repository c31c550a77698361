// The cart of a tab: the lines that the cashier has asked for, and the server's prices for them. It computes no amount.

import { Fault } from "./api.mjs";

/** @import { Api, Entry, PricedLine } from "./api.mjs" */
/** @import { Store, Tab } from "./storage.mjs" */
/** @import { Voids } from "./voids.mjs" */

/**
 * A line as the cashier has asked for it. Numbers are decimal text.
 * @typedef {object} Line
 * @property {string} id Lines are named by id, since an earlier change may move or remove one.
 * @property {string} [sku] A free line has none.
 * @property {string} name
 * @property {"piece" | "kilo"} unit
 * @property {string} [quantity]
 * @property {string} [amount] The money's worth of a weighed article, in place of a quantity.
 * @property {string} [price] Set if the cashier has typed one.
 * @property {string} [discount]
 * @property {string} [tax_rate]
 * @property {string} [listed] The list price that the cashier saw last.
 */

/**
 * A warning stays until the cashier dismisses it or the sale is booked. The page may store further members in it.
 * @typedef {{id: string, text: string}} Warning
 */

/**
 * @typedef {object} CartState
 * @property {string} [key] The idempotency key of the cart's sale. Copies of a cart share it, and so are booked once.
 * @property {Line[]} lines
 * @property {Warning[]} warnings
 * @property {Entry | null} priced null if there are no lines, or the server has not priced them.
 * @property {{by: string}} [shown] The cashier who has last shown its total for payment, and may have taken the money.
 */

/** @typedef {CartState & {id: string, at: number}} ParkedCart */

/**
 * What a cart needs from its page.
 * @typedef {object} CartView
 * @property {(fault: Fault | null) => void} showFault Says why the cart has no prices. null clears that.
 * @property {(line: Line, priced: PricedLine) => Promise<void>} confirmLine Throws to keep a new or changed line out.
 * @property {(name: string, was: string, now: string) => string} priceChangedText
 */

export const salesPath = "/api/till/sales";

/**
 * Reports whether a line is a whole number of pieces, which can be counted up and down.
 * @param {Line} line
 */
export function isCountable(line) {
  return line.unit === "piece" && /^\d{1,5}$/.test(line.quantity ?? "");
}

/**
 * The methods that change lines ask the server for prices. The caller awaits each before it calls the next.
 */
export class Cart {
  #api;
  #tab;
  #device;
  #view;
  #voids;
  #newId;
  #now;
  #selected = -1;

  /**
   * @param {object} options
   * @param {Api} options.api
   * @param {Tab} options.tab
   * @param {Store} options.device
   * @param {CartView} options.view
   * @param {Voids} options.voids
   * @param {() => string} options.newId
   * @param {() => number} options.now
   */
  constructor({ api, tab, device, view, voids, newId, now }) {
    this.#api = api;
    this.#tab = tab;
    this.#device = device;
    this.#view = view;
    this.#voids = voids;
    this.#newId = newId;
    this.#now = now;
  }

  /** @returns {CartState} */
  get #state() {
    return this.#tab.state.cart ?? { lines: [], warnings: [], priced: null };
  }

  /** @param {Partial<CartState>} changes */
  #update(changes) {
    this.#tab.update({ cart: { ...this.#state, ...changes } });
  }

  get key() {
    return this.#state.key;
  }

  /** @returns {readonly Line[]} */
  get lines() {
    return this.#state.lines;
  }

  /** @returns {readonly Warning[]} */
  get warnings() {
    return this.#state.warnings;
  }

  get priced() {
    return this.#state.priced;
  }

  /**
   * The line that the keys act on. It follows the last change.
   * @returns {Line | undefined}
   */
  get selected() {
    return this.lines[this.#selected];
  }

  /** @param {number} by */
  moveSelection(by) {
    this.#selected = Math.max(0, Math.min(this.lines.length - 1, this.#selected + by));
  }

  /** @param {string} id */
  line(id) {
    return this.lines.find((line) => line.id === id);
  }

  /**
   * Adds a line. Pieces of an article at its list price join the line that the article has already.
   * If it throws, the cart is as it was.
   * @param {Omit<Line, "id">} wanted
   */
  async add(wanted) {
    const line = { ...wanted, id: this.#newId() };
    const sameArticle = this.lines.find((other) => other.sku === line.sku && canMerge(other));
    if (sameArticle && canMerge(line) && Number(line.quantity) > 0) {
      await this.count(sameArticle.id, Number(line.quantity));
      return;
    }
    await this.#setLines([...this.lines, line], line);
  }

  /**
   * Replaces the line that has the same id. If it throws, the cart is as it was.
   * @param {Line} changed
   */
  async replace(changed) {
    const lines = this.lines.map((line) => line.id === changed.id ? changed : line);
    await this.#setLines(lines, changed);
  }

  /**
   * Adds pieces to a countable line, or takes some away. The line goes with its last piece.
   * @param {string} id
   * @param {number} by
   */
  async count(id, by) {
    const line = this.line(id);
    if (!line || !isCountable(line)) {
      return;
    }
    const quantity = Number(line.quantity) + by;
    if (quantity < 1) {
      await this.remove(id);
      return;
    }
    await this.replace({ ...line, quantity: String(quantity) });
  }

  /** @param {string} id */
  async remove(id) {
    await this.#setLines(this.lines.filter((line) => line.id !== id));
  }

  /** Asks for today's prices. */
  async reprice() {
    await this.#setLines([...this.lines]);
  }

  /** Call it when the total is shown for payment. */
  showTotal() {
    this.#update({ shown: { by: this.#voids.cashier } });
    this.#voids.watch();
  }

  /** Ends the cart without a sale. */
  clear() {
    this.#voids.noteEmptied(this.#state);
    this.#tab.update({ cart: undefined });
  }

  /**
   * Has lines priced, and makes them the cart's.
   *
   * A fault of the changed line is thrown. A fault of another line is only shown, so that the cashier can still fix or
   * remove that line.
   * @param {Line[]} lines
   * @param {Line} [changed]
   */
  async #setLines(lines, changed) {
    const changedAt = changed ? lines.indexOf(changed) : -1;
    let priced = null;
    try {
      if (lines.length > 0) {
        priced = await this.#api.preview(salesPath, { line_items: lines.map(lineItem) });
      }
      this.#view.showFault(null);
    } catch (fault) {
      if (!(fault instanceof Fault)) {
        throw fault;
      }
      const isOfAnotherLine = Boolean(fault.line) && fault.line !== changedAt + 1;
      if (changed && !isOfAnotherLine) {
        throw fault;
      }
      this.#view.showFault(fault);
    }

    if (priced && changedAt >= 0) {
      await this.#view.confirmLine(lines[changedAt], priced.line_items[changedAt]);
    }

    // The key comes with the first line, so copies of an empty cart become sales of their own.
    const key = this.lines.length === 0 ? this.#newId() : this.key;
    const noted = priced ? this.#noteListPrices(lines, priced) : lines;
    const shown = this.lines.length > 0 ? this.#state.shown : undefined;
    this.#voids.noteChange(this.#state, { lines: noted, priced });
    this.#update({ key, lines: noted, priced, shown });
    this.#voids.watch();

    if (changedAt >= 0) {
      this.#selected = changedAt;
    } else if (!this.selected) {
      this.#selected = lines.length - 1;
    }
  }

  /**
   * Returns the lines with their present list prices, and warns of each price that has changed since it was shown.
   * @param {Line[]} lines
   * @param {Entry} priced
   */
  #noteListPrices(lines, priced) {
    return lines.map((line, i) => {
      if (line.price) {
        return line;
      }
      const { name, price } = priced.line_items[i];
      if (line.listed && line.listed !== price) {
        this.warn({ text: this.#view.priceChangedText(name, line.listed, price) });
      }
      return { ...line, listed: price };
    });
  }

  /** @param {Omit<Warning, "id">} warning */
  warn(warning) {
    this.#update({ warnings: [...this.warnings, { ...warning, id: this.#newId() }] });
  }

  /** @param {string} id */
  dismiss(id) {
    this.#update({ warnings: this.warnings.filter((warning) => warning.id !== id) });
  }

  /**
   * The cart's part of a sale's request. It names the total that the cashier sees, so the server books no other.
   */
  saleRequest() {
    if (!this.priced) {
      throw new Error("a cart without prices can't be sold");
    }
    return { line_items: this.lines.map(lineItem), total: this.priced.total };
  }

  /**
   * Parked carts belong to the device, so they outlive the tab.
   * @returns {ParkedCart[]}
   */
  get parked() {
    return this.#device.get("parked") ?? [];
  }

  // Parking and unparking write the new copy before they remove the old one. A crash in between leaves two copies with
  // one key, which are booked once.

  park() {
    if (this.lines.length === 0) {
      return;
    }
    this.#device.set("parked", [...this.parked, { ...this.#state, id: this.#newId(), at: this.#now() }]);
    this.#tab.update({ cart: undefined });
  }

  /**
   * Takes a parked cart, and parks the present one.
   * @param {string} id
   */
  async unpark(id) {
    const taken = this.parked.find((cart) => cart.id === id);
    if (!taken) {
      return; // another tab has taken it
    }
    this.park();
    const isStored = this.#tab.update({ cart: taken });
    if (isStored) {
      this.#device.set("parked", this.parked.filter((cart) => cart.id !== id));
    }
    await this.reprice();
  }
}

/**
 * Reports whether a line is pieces of an article at its list price.
 * @param {Line} line
 */
function canMerge(line) {
  return Boolean(line.sku) && isCountable(line) && !line.price && !line.discount;
}

/**
 * Returns a line as the API takes it. The API refuses members that it does not know.
 * @param {Line} line
 */
export function lineItem({ sku, name, quantity, amount, price, discount, tax_rate }) {
  return { sku, name: sku ? undefined : name, quantity, amount, price, discount, tax_rate };
}
