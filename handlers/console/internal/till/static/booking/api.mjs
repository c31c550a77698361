// The till's client of the public API.

/**
 * The body of an error response.
 * @typedef {object} Problem
 * @property {string} [type] Only comanda's own problems have one. A proxy's error has none.
 * @property {string} [reason]
 * @property {string} [detail]
 * @property {boolean} [maybe_kept] Set on a 503 whose commit has an unknown outcome.
 * @property {{code?: string, name?: string, amount?: string, line?: number, lacks?: string[], digest?: string}} [refusal]
 */

/**
 * A line of an entry, as the server has priced it. Amounts and quantities are decimal text.
 * @typedef {{name: string, price: string, quantity: string, total: string}} PricedLine
 */

/**
 * An entry of the till's journal, or the preview of one.
 * @typedef {object} Entry
 * @property {string} id The idempotency key of its request.
 * @property {string} kind Such as "sale", "return" or "closing".
 * @property {string} [number] Only a booked entry has one.
 * @property {boolean} [repeat] An earlier request with this id has booked it.
 * @property {string} total
 * @property {PricedLine[]} line_items
 */

/** The status of a Fault without a usable response. */
export const noResponse = 0;

const requestTimeoutMs = 8000;

/** A request that has failed. */
export class Fault extends Error {
  /**
   * @param {string} message A sentence for the cashier.
   * @param {number} status
   * @param {Problem} problem
   */
  constructor(message, status, problem = {}) {
    super(message);
    this.status = status;
    this.reason = problem.reason;
    /** The code of the till's refusal, such as "total_changed". */
    this.code = problem.refusal?.code;
    /** The line that was refused, counted from 1. */
    this.line = problem.refusal?.line;
    /** What the refusal names, such as an article or an entry's number. */
    this.about = problem.refusal?.name;
    /** The amount that it names. */
    this.amount = problem.refusal?.amount;
    /** The rights that the cashier lacks for the act. An approval must name the digest. */
    this.lacks = problem.refusal?.lacks;
    this.digest = problem.refusal?.digest;

    const isFromComanda = Boolean(problem.type);
    const wasRolledBack = status === 503 && !problem.maybe_kept;
    /** This request has surely stored nothing. An earlier one with the same id may have. */
    this.keptNothing = isFromComanda && (status < 500 || wasRolledBack);
  }
}

export class Api {
  #fetch;
  #describe;
  #previewId;

  /**
   * @param {object} options
   * @param {(path: string, init: RequestInit) => Promise<Response>} options.fetch
   * @param {() => string} options.newId
   * @param {(status: number, problem: Problem) => string} options.describe Makes the message of a Fault.
   */
  constructor({ fetch, newId, describe }) {
    this.#fetch = fetch;
    this.#describe = describe;
    this.#previewId = newId();
  }

  /**
   * Makes a Fault with its message.
   * @param {number} status
   * @param {Problem} problem
   */
  fault(status, problem = {}) {
    return new Fault(this.#describe(status, problem), status, problem);
  }

  /**
   * Sends one request, and returns the JSON of its response. Every failure is thrown as a Fault.
   * @param {string} method
   * @param {string} path
   * @param {string} [body]
   * @param {Record<string, string>} [headers]
   * @returns {Promise<any>}
   */
  async call(method, path, body, headers) {
    let response;
    let json;
    try {
      response = await this.#fetch(path, {
        method,
        body,
        headers: { "Content-Type": "application/json", ...headers },
        cache: "no-store",
        signal: AbortSignal.timeout(requestTimeoutMs),
      });
      json = await response.json();
    } catch {
      throw this.fault(noResponse);
    }
    if (!response.ok) {
      throw this.fault(response.status, json ?? {});
    }
    return json;
  }

  /**
   * @param {string} path
   * @param {Record<string, string>} query
   */
  read(path, query = {}) {
    return this.call("GET", path + "?" + new URLSearchParams(query));
  }

  /**
   * Returns the entry that an act would book. A preview's id is never booked, so it can't be answered with an old entry.
   * @param {string} path
   * @param {object} request
   * @returns {Promise<Entry>}
   */
  preview(path, request) {
    return this.call("POST", path + "?preview=1", JSON.stringify({ id: this.#previewId, ...request }));
  }
}
