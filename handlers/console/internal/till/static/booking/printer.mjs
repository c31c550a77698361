// The till's receipt printer and its cash drawer. The server drives both; this asks it to, and learns what came of it.

/** @import { Api } from "./api.mjs" */

/**
 * A print job, as the server reports it.
 * @typedef {object} PrintJob
 * @property {string} [id]
 * @property {string} state "done", or why it has failed. "unknown" is the page's own: the server has not said.
 * @property {boolean} paper_failed
 * @property {boolean} drawer_failed
 * @property {string} [unprintable] Characters that were printed as question marks.
 */

/** @typedef {{number: string} | {customer_id: string}} Subject An entry, or a customer's account. */

const jobsPath = "/api/till/print-jobs";

/** The server answers within five seconds, and ends every job within a minute. */
const mostPolls = 12;

export class Printer {
  /** Whether the till has a printer. Without one the browser prints. */
  isSetUp = false;
  hasDrawer = false;
  #api;
  #tillName;
  #printsAlways;

  /**
   * @param {object} options
   * @param {Api} options.api
   * @param {() => string} options.tillName
   * @param {() => boolean} options.printsAlways
   */
  constructor({ api, tillName, printsAlways }) {
    this.#api = api;
    this.#tillName = tillName;
    this.#printsAlways = printsAlways;
  }

  /** Asks what the till has. Without an answer, what was known stays. */
  async refresh() {
    const answer = await this.#api.read("/api/till/printer", { till: this.#tillName() }).catch(() => null);
    if (answer) {
      this.isSetUp = Boolean(answer.printer);
      this.hasDrawer = Boolean(answer.drawer);
    }
  }

  /**
   * Returns the query with which an attempt to book an act asks for its paper and for the drawer.
   * @param {boolean} isRetry A retry may come minutes later, when nobody stands at the drawer.
   */
  queryOfAct(isRetry) {
    if (!this.isSetUp) {
      return "";
    }
    return "?" + new URLSearchParams({ paper: String(this.#printsAlways()), drawer: String(!isRetry) });
  }

  /**
   * Waits for the job of an act that was booked.
   * @param {string} number The entry's.
   */
  jobOf(number) {
    return this.#follow(this.#read(number), this.#printsAlways());
  }

  /**
   * Prints a paper. It is never sent again by itself.
   * @param {Subject} subject
   */
  print(subject) {
    return this.#follow(this.#api.call("POST", jobsPath, JSON.stringify({ till: this.#tillName(), ...subject })), true);
  }

  /** @param {string} id */
  #read(id) {
    return this.#api.call("GET", jobsPath + "/" + encodeURIComponent(id));
  }

  /**
   * @param {Promise<any>} firstAnswer
   * @param {boolean} wantsPaper
   * @returns {Promise<PrintJob>}
   */
  async #follow(firstAnswer, wantsPaper) {
    let job = await firstAnswer.catch(() => null);
    for (let polls = 0; job?.state === "pending" && polls < mostPolls; polls++) {
      job = await this.#read(job.id).catch(() => null);
    }
    if (!job?.state || job.state === "pending") {
      return { state: "unknown", paper_failed: wantsPaper, drawer_failed: false };
    }
    return job;
  }
}
