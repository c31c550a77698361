// An owner's approval of an act that is beyond its cashier's rights.
//
// The server keeps the approval under the act's kind, id and digest. So the act is sent again as it was, and the PIN is in no
// request but this one, which is never stored or retried.

/** @import { Api, Entry, Fault } from "./api.mjs" */
/** @import { PendingAct } from "./booking.mjs" */

export class Approval {
  #api;
  #digest;

  /**
   * @param {Api} api
   * @param {Entry} entry What the act would book, for the owner to read.
   * @param {string | undefined} digest
   */
  constructor(api, entry, digest) {
    this.#api = api;
    this.#digest = digest;
    this.entry = entry;
  }

  /**
   * Has the server preview the very bytes that it has refused.
   * @param {Api} api
   * @param {PendingAct} act
   * @param {Fault} refusal
   */
  static async of(api, act, refusal) {
    const entry = await api.call("POST", act.path + "?preview=1", act.body);
    return new Approval(api, entry, refusal.digest);
  }

  /**
   * Throws a Fault unless the PIN is this owner's.
   * @param {string} name
   * @param {string} pin
   */
  async grant(name, pin) {
    const { kind, id } = this.entry;
    await this.#api.call("POST", "/api/till/approvals", JSON.stringify({ kind, id, digest: this.#digest, name, pin }));
  }
}
