import { waitFor } from "./api.mjs";
import { Calls } from "./calls.mjs";
import { stringify } from "./json.mjs";
import { chunksOf, respond } from "./route.mjs";

/** @typedef {import("./calls.mjs").Call} Call */

/**
 * @typedef {object} Ticket
 * @property {string} key The idempotency key. A second ticket with this key adds nothing.
 * @property {string | number | bigint} [aggregateId] What the ticket belongs to. The default is the key's first 100 characters.
 * @property {Date} [notBefore]
 */

const reservedKey = /^(refund|part_refund|inventory|release|comanda\.(step|periodic|end|rerun)):/;
const rulesOfKeys =
  "a key has at most 1,000 bytes and no reserved prefix such as refund:, an aggregate has 1 to 100 characters, and neither has a control character";

/** @type {(error: unknown, call?: Call) => void} */
const logError = (error, call) => console.error("comanda: %s has failed:", call?.name ?? "a request", error);

/**
 * The application's side of comanda: its functions, their route, and the tickets that it adds.
 * @template Tx
 */
export class Comanda {
  #database;
  #calls;
  /** @type {import("./route.mjs").Route["functions"]} */
  #functions = new Map();

  /**
   * @param {import("./databases.mjs").Database<Tx>} database
   * @param {object} [options]
   * @param {string} [options.secret] It checks comanda's requests. The default is COMANDA_APP_SECRET.
   * @param {string} [options.url] comanda's address, for waiting. The default is COMANDA_URL.
   * @param {string} [options.token] A token of comanda's API, for waiting. The default is COMANDA_TOKEN.
   * @param {number} [options.connections] How many transactions the route has at once. The default is 5, half of pg's pool.
   * @param {typeof logError} [options.onError] It is told of each error that becomes a 500. The default is console.error.
   */
  constructor(database, options = {}) {
    this.#database = database;
    this.#calls = new Calls(database, options.connections || 5);
    this.secret = options.secret ?? process.env.COMANDA_APP_SECRET;
    this.url = options.url ?? process.env.COMANDA_URL;
    this.token = options.token ?? process.env.COMANDA_TOKEN;
    this.onError = options.onError ?? logError;
  }

  /**
   * Serves an effect by a function that writes only through tx. Its writes commit once, with its result.
   * @param {string} name
   * @param {(tx: Tx, payload: any, call: Call) => unknown} work
   */
  transactional(name, work) {
    this.#define(name, (call, payload) => this.#calls.runInTransaction(call, (tx) => work(tx, payload, call)));
  }

  /**
   * Serves an effect by a function that calls an outside service. It may run twice, so give call.key to that service.
   * @param {string} name
   * @param {(payload: any, call: Call) => unknown} work
   */
  external(name, work) {
    this.#define(name, (call, payload) => this.#calls.runOutside(call, () => work(payload, call)));
  }

  /** @type {import("./route.mjs").Route["functions"]["set"]} */
  #define = (name, run) => {
    if (this.#functions.has(name)) {
      throw new Error(`the effect ${name} has two functions`);
    }
    return this.#functions.set(name, run);
  };

  /**
   * The route, for frameworks that take a Request.
   * @param {Request} request
   * @returns {Promise<Response>}
   */
  handle = async (request) => {
    const header = (/** @type {string} */ name) => request.headers.get(name) ?? "";
    const { body, ...head } = await this.#respond({ method: request.method, header, chunks: /** @type {any} */ (request.body) ?? [] });
    return new Response(body, head);
  };

  /**
   * The route, for node:http and Express.
   * @param {import("node:http").IncomingMessage} request
   * @param {import("node:http").ServerResponse} response
   */
  listener = async (request, response) => {
    const header = (/** @type {string} */ name) => String(request.headers[name] ?? "");
    const { status, headers, body } = await this.#respond({ method: request.method ?? "", header, chunks: chunksOf(request) });
    request.resume(); // the rest of a body that is too long
    response.writeHead(status, { ...headers, "Content-Length": Buffer.byteLength(body) }).end(body);
  };

  /** @param {import("./route.mjs").Incoming} request */
  #respond(request) {
    return respond({ secret: this.secret, functions: this.#functions, lookUp: (call) => this.#calls.lookUp(call), onError: this.onError }, request);
  }

  /**
   * Runs work in a transaction of the application's database.
   * @template T
   * @param {(tx: Tx) => Promise<T>} work
   */
  transaction(work) {
    return this.#database.transaction(work);
  }

  /**
   * Adds a ticket in the caller's transaction. Returns false if its key is taken.
   * @param {Tx} tx
   * @param {string} effect
   * @param {unknown} payload
   * @param {Ticket} ticket
   */
  async add(tx, effect, payload, ticket) {
    const { key, aggregateId, notBefore } = ticket ?? {};
    if (typeof key !== "string" || key === "") {
      throw new TypeError('a ticket needs a key: give the transaction first, and { key: "checkout:7" } last');
    }
    const aggregate = String(aggregateId ?? [...key].slice(0, 100).join(""));
    if (Buffer.byteLength(key) > 1000 || reservedKey.test(key) || !/^\P{Cc}{1,100}$/u.test(aggregate) || /\p{Cc}/u.test(key)) {
      throw new RangeError(`the key ${JSON.stringify(key.slice(0, 100))} or its aggregate is invalid: ${rulesOfKeys}`);
    }
    if (notBefore !== undefined && !(notBefore instanceof Date && notBefore.getTime() >= 0)) {
      throw new TypeError("notBefore must be a valid Date");
    }
    const values = [aggregate, effect, stringify(payload ?? {}), key];
    const [column, value] = notBefore ? [", not_before", `, ${BigInt(notBefore.getTime())}`] : ["", ""];
    const sql = `INSERT INTO ${this.#database.outbox} (aggregate_id, effect_type, payload, idempotency_key${column})
      VALUES ($1, $2, $3, $4${value}) ON CONFLICT (idempotency_key) DO NOTHING RETURNING idempotency_key`;
    return (await this.#database.query(tx, sql, values)).length > 0;
  }

  /**
   * Starts a run when the caller's transaction commits. The ticket's key is the run's key.
   * @param {Tx} tx
   * @param {string} workflow
   * @param {unknown} input
   * @param {Ticket} ticket
   */
  start(tx, workflow, input, ticket) {
    return this.add(tx, workflow, input, ticket);
  }

  /**
   * Sends a signal to the run with a key.
   * @param {Tx} tx
   * @param {string} run
   * @param {string} signal
   * @param {unknown} data
   * @param {Ticket} ticket Build its key from the event's id, so that a repeated webhook adds nothing and a second payment is noticed.
   */
  signal(tx, run, signal, data, ticket) {
    return this.add(tx, "comanda.signal", { run, signal, data }, ticket);
  }

  /**
   * Cancels the run with a key.
   * @param {Tx} tx
   * @param {string} run
   * @param {Ticket} [ticket]
   */
  cancel(tx, run, ticket = { key: `cancel:${run}` }) {
    return this.add(tx, "comanda.cancel", { run }, ticket);
  }

  /**
   * Returns a run once it has ended, in whatever state. Call it after your commit.
   * @param {string} run
   * @throws {import("./api.mjs").WaitError} if the time is over first, or the run waits for an operator.
   */
  waitForRun(run, { timeoutMs = 30_000 } = {}) {
    return waitFor(this, run, undefined, timeoutMs);
  }

  /**
   * Returns a step's result while its run goes on.
   * @param {string} run
   * @param {string} step
   * @throws {import("./api.mjs").WaitError} also if the run has failed or is cancelled.
   */
  async waitForStep(run, step, { timeoutMs = 30_000 } = {}) {
    if (!step) {
      throw new TypeError("waitForStep needs the name of a step");
    }
    return (await waitFor(this, run, step, timeoutMs)).results[step];
  }
}
