// A closed tab loses its storage. So the device keeps a copy of each tab's state while that has an act without an outcome.

/** @import { PendingAct } from "./booking.mjs" */
/** @import { Store, TabState } from "./storage.mjs" */

/** @typedef {TabState & {pending: PendingAct}} PendingTab */

/** @param {PendingAct} act */
export function keyOf(act) {
  return JSON.parse(act.body).id;
}

export class PendingTabs {
  #device;

  /** @param {Store} device */
  constructor(device) {
    this.#device = device;
  }

  /** @returns {PendingTab[]} */
  get all() {
    return this.#device.get("pending") ?? [];
  }

  /** @param {PendingAct} act */
  of(act) {
    return this.all.find(({ pending }) => keyOf(pending) === keyOf(act));
  }

  /**
   * Adds a copy, or replaces the one with the same act.
   * @param {PendingTab} state
   */
  put({ pending, cart, delivery, holder }) {
    this.#store([...this.#without(pending), { pending, cart, delivery, holder }]);
  }

  /** @param {PendingAct} act */
  remove(act) {
    this.#store(this.#without(act));
  }

  /** @param {PendingAct} act */
  #without(act) {
    return this.all.filter(({ pending }) => keyOf(pending) !== keyOf(act));
  }

  /** @param {PendingTab[]} copies */
  #store(copies) {
    try {
      this.#device.set("pending", copies);
    } catch {
      // A full storage must not stop a sale. The tab itself still has the act.
    }
  }
}
