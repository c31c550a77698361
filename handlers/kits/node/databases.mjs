/**
 * The kit's whole use of a database.
 * @template Tx What the application's functions write with.
 * @typedef {object} Database
 * @property {string} outbox The table that takes tickets.
 * @property {<T>(work: (tx: Tx) => Promise<T>) => Promise<T>} transaction Commits if work resolves, and rolls back if it rejects or hangs.
 * @property {(tx: Tx, sql: string, values: unknown[]) => Promise<any[]>} query Returns a statement's rows. Its placeholders are $1, $2 and so on.
 */

/**
 * @typedef {object} DatabaseOptions
 * @property {string} [outbox] The default is comanda.outbox.
 * @property {number} [timeoutMs] When a transaction counts as hung. The default is a minute.
 */

/**
 * @typedef {object} PgClient
 * @property {(sql: string, values?: any[]) => Promise<{ rows: any[] }>} query
 */

/** PostgreSQL then frees the key even if this process is frozen or cut off. */
const endIdleTransaction = (/** @type {number} */ ms) => `SET LOCAL idle_in_transaction_session_timeout = ${Math.ceil(ms)}`;

/**
 * For a Pool of the package pg.
 * @param {{ connect(): Promise<any> }} pool
 * @param {DatabaseOptions} [options]
 * @returns {Database<PgClient>}
 */
export function pgDatabase(pool, { outbox = "comanda.outbox", timeoutMs = 60_000 } = {}) {
  return {
    outbox,
    query: async (tx, sql, values) => (await tx.query(sql, values)).rows,
    async transaction(work) {
      const client = await pool.connect();
      let isOpen = true;
      let isBroken = false;
      /** @type {(error: Error) => void} */
      let onError = () => {};
      /** @type {Promise<never>} */
      const lost = new Promise((_, reject) => client.on("error", (onError = reject)));
      // A function that has lost its transaction must not write into the next one on the same connection.
      const tx = new Proxy(client, {
        get(target, name) {
          if (name === "query" && !isOpen) {
            throw new Error("this transaction has ended: await each of its queries");
          }
          return typeof target[name] === "function" ? target[name].bind(target) : target[name];
        },
      });
      try {
        const result = await Promise.race([client.query(`BEGIN; ${endIdleTransaction(timeoutMs)}`).then(() => work(tx)), lost]);
        isOpen = false;
        const { command } = await client.query("COMMIT");
        if (command !== "COMMIT") {
          throw new Error("PostgreSQL has rolled the transaction back, since one of its statements failed");
        }
        return result;
      } catch (error) {
        isOpen = false;
        await client.query("ROLLBACK").catch(() => (isBroken = true));
        throw error;
      } finally {
        client.release(isBroken);
        client.off("error", onError);
      }
    },
  };
}

/**
 * For a PrismaClient on PostgreSQL.
 * @template {{ $transaction(work: any, options?: any): Promise<any>, $queryRawUnsafe(sql: string, ...values: any[]): any }} Client
 * @param {Client} prisma
 * @param {DatabaseOptions} [options]
 * @returns {Database<Omit<Client, "$connect" | "$disconnect" | "$extends" | "$on" | "$transaction" | "$use">>}
 */
export function prismaDatabase(prisma, { outbox = "comanda.outbox", timeoutMs = 60_000 } = {}) {
  return {
    outbox,
    query: (/** @type {any} */ tx, sql, values) => tx.$queryRawUnsafe(sql, ...values),
    transaction: (work) =>
      prisma.$transaction(
        async (/** @type {any} */ tx) => {
          await tx.$executeRawUnsafe(endIdleTransaction(timeoutMs));
          return work(tx);
        },
        { timeout: timeoutMs, maxWait: timeoutMs },
      ),
  };
}
