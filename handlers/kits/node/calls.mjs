// The table comanda_calls, by which a function writes once. The manual's reference-kits.md has the protocol.
import { stringify } from "./json.mjs";

/** The statement for the application's migration. */
export const callsTable = `CREATE TABLE comanda_calls (
  key       text PRIMARY KEY,
  name      text NOT NULL,
  state     text NOT NULL,
  response  text,
  signed_at bigint NOT NULL
)`;

/** A function throws it to say no for good. Its writes are rolled back, and its step fails. */
export class Rejection extends Error {
  name = "Rejection";
}

/**
 * @typedef {object} Call
 * @property {string} name The function's name.
 * @property {string} key The idempotency key, which each repeat has too.
 * @property {string} aggregateId
 * @property {number} signedAt Unix seconds, by comanda's clock.
 */

/** @typedef {{ state: "absent" | "started" | "done" | "rejected", response: string | null }} Row */

const mostResultBytes = 64 * 1024;

// A row that is absent is a fence. Both INSERTs wait for a transaction that holds the key.
const sqlStart = `INSERT INTO comanda_calls AS c (key, name, state, signed_at) VALUES ($1, $2, 'started', $3)
  ON CONFLICT (key) DO UPDATE SET state = 'started', signed_at = excluded.signed_at
  WHERE c.state = 'absent' AND c.signed_at <= excluded.signed_at RETURNING key`;
const sqlFence = `INSERT INTO comanda_calls AS c (key, name, state, signed_at) VALUES ($1, $2, 'absent', $3)
  ON CONFLICT (key) DO UPDATE SET signed_at = CASE WHEN c.state = 'absent' AND c.signed_at < excluded.signed_at
  THEN excluded.signed_at ELSE c.signed_at END RETURNING state, response`;
const sqlFinish = `UPDATE comanda_calls SET state = $1, response = $2 WHERE key = $3 AND state = 'started' RETURNING state, response`;
const sqlRead = `SELECT state, response FROM comanda_calls WHERE key = $1`;

/**
 * @param {unknown} value
 * @returns {Row}
 */
function done(value) {
  const response = stringify(value);
  if (Buffer.byteLength(response) > mostResultBytes) {
    throw new RangeError("the result is over 64 KiB: return less, such as an id");
  }
  return { state: "done", response };
}

/**
 * Throws any other error again.
 * @param {unknown} error
 * @returns {Row}
 */
function rejected(error) {
  if (!(error instanceof Rejection)) {
    throw error;
  }
  return { state: "rejected", response: stringify({ error: error.message.slice(0, 1000) || "rejected" }) };
}

/** @template Tx */
export class Calls {
  #freeConnections;
  /** @type {(() => void)[]} */
  #waiting = [];

  /**
   * @param {import("./databases.mjs").Database<Tx>} database
   * @param {number} connections How many it uses at once, so that slow functions leave the rest of the pool to the application.
   */
  constructor(database, connections) {
    this.database = database;
    this.#freeConnections = connections;
  }

  /** @type {<T>(work: (tx: Tx) => Promise<T>) => Promise<T>} */
  #transaction = async (work) => {
    if (--this.#freeConnections < 0) {
      await new Promise((resolve) => this.#waiting.push(() => resolve(undefined)));
    }
    try {
      return await this.database.transaction(work);
    } finally {
      this.#freeConnections++;
      this.#waiting.shift()?.();
    }
  };

  /**
   * Commits a function's writes with its outcome. A rejection is stored after the rollback, unless a repeat has got in between.
   * @param {Call} call
   * @param {(tx: Tx) => unknown} work
   * @returns {Promise<Row>}
   */
  async runInTransaction(call, work) {
    try {
      return await this.#once(call, async (tx) => done(await work(tx)));
    } catch (error) {
      const rejection = rejected(error);
      return this.#once(call, async () => rejection);
    }
  }

  /**
   * Commits a row, and then runs a function unless that row has an outcome. Of two runs, the first outcome counts.
   * @param {Call} call
   * @param {() => unknown} work
   * @returns {Promise<Row>}
   */
  async runOutside(call, work) {
    const earlier = await this.#transaction((tx) => this.#start(tx, call));
    if (earlier && earlier.state !== "started") {
      return earlier;
    }
    const outcome = await Promise.resolve().then(work).then(done, rejected);
    return this.#transaction(async (tx) => (await this.#finish(tx, call, outcome)) ?? this.#read(tx, call));
  }

  /**
   * Returns a key's row, which is a fence if the key has had no effect.
   * @param {Call} call
   * @returns {Promise<Row>}
   */
  lookUp(call) {
    return this.#transaction(async (tx) => (await this.database.query(tx, sqlFence, [call.key, call.name, call.signedAt]))[0]);
  }

  /**
   * @param {Call} call
   * @param {(tx: Tx) => Promise<Row>} decide
   */
  #once(call, decide) {
    return this.#transaction(async (tx) => {
      const row = (await this.#start(tx, call)) ?? (await this.#finish(tx, call, await decide(tx)));
      if (row) {
        return row;
      }
      // What the function wrote after its ROLLBACK is committed. So is this row, which keeps it from running again.
      await this.#start(tx, call);
      throw new Error("the function has ended its own transaction: leave COMMIT and ROLLBACK to the kit");
    });
  }

  /**
   * Takes the key, or returns the row that has it.
   * @param {Tx} tx
   * @param {Call} call
   */
  async #start(tx, call) {
    const taken = await this.database.query(tx, sqlStart, [call.key, call.name, call.signedAt]);
    return taken.length > 0 ? undefined : this.#read(tx, call);
  }

  /** @type {(tx: Tx, call: Call, outcome: Row) => Promise<Row | undefined>} */
  #finish = async (tx, call, outcome) => {
    const query = this.database.queryAsPool ?? this.database.query;
    return (await query.call(this.database, tx, sqlFinish, [outcome.state, outcome.response, call.key]))[0];
  };

  /** @type {(tx: Tx, call: Call) => Promise<Row>} */
  #read = async (tx, call) => (await this.database.query(tx, sqlRead, [call.key]))[0];
}
