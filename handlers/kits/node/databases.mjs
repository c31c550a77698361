/**
 * The kit's whole use of a database.
 * @template Tx What the application's functions write with.
 * @typedef {object} Database
 * @property {string} outbox The table that takes tickets.
 * @property {<T>(work: (tx: Tx) => Promise<T>) => Promise<T>} transaction Commits if work resolves, and rolls back if it rejects or hangs.
 * @property {(tx: Tx, sql: string, values: unknown[]) => Promise<any[]>} query Returns a statement's rows. Its placeholders are $1, $2 and so on.
 * @property {(tx: Tx, sql: string, values: unknown[]) => Promise<any[]>} [queryAsPool] Is query with the role and the search path with
 * which the transaction began. The statement ends with a RETURNING clause, which it may extend.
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

// A function may choose its tenant by SET LOCAL ROLE or SET LOCAL search_path. The kit stores the outcome with the values from before,
// and then puts the function's back, for its deferred triggers. The two that are not in force wait in variables.
const keepIdentity = `set_config('comanda.role', current_setting('role'), true) AS own_role,
  set_config('comanda.search_path', '=' || current_setting('search_path'), true) AS own_path`;
const keptRole = `coalesce(nullif(current_setting('comanda.role'), ''), current_setting('role'))`;
const keptPath = `coalesce(substr(nullif(current_setting('comanda.search_path'), ''), 2), current_setting('search_path'))`;
const sqlSwapIdentity = `SELECT set_config('role', kept_role, true) AS role, set_config('search_path', kept_path, true) AS path
  FROM (SELECT ${keptRole} AS kept_role, ${keptPath} AS kept_path, ${keepIdentity} OFFSET 0) AS kept`;
const andRestoreIdentity = `, set_config('role', ${keptRole}, true) AS role, set_config('search_path', ${keptPath}, true) AS path`;

/** With the timeout, PostgreSQL frees the key even if this process is frozen or cut off. */
const sqlSetUp = (/** @type {number} */ ms) =>
  `SELECT set_config('idle_in_transaction_session_timeout', '${Math.ceil(ms)}', true) AS timeout, ${keepIdentity}`;

/**
 * @template Tx
 * @param {Database<Tx>["query"]} query
 * @returns {Pick<Database<Tx>, "query" | "queryAsPool">}
 */
function queriesOf(query) {
  return {
    query,
    async queryAsPool(tx, sql, values) {
      await query(tx, sqlSwapIdentity, []);
      return query(tx, sql + andRestoreIdentity, values);
    },
  };
}

/**
 * For a Pool of the package pg.
 * @param {{ connect(): Promise<any> }} pool
 * @param {DatabaseOptions} [options]
 * @returns {Database<PgClient>}
 */
export function pgDatabase(pool, { outbox = "comanda.outbox", timeoutMs = 60_000 } = {}) {
  return {
    outbox,
    ...queriesOf(async (/** @type {PgClient} */ tx, sql, values) => (await tx.query(sql, values)).rows),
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
        const result = await Promise.race([client.query(`BEGIN; ${sqlSetUp(timeoutMs)}`).then(() => work(tx)), lost]);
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
    ...queriesOf((/** @type {any} */ tx, sql, values) => tx.$queryRawUnsafe(sql, ...values)),
    transaction: (work) =>
      prisma.$transaction(
        async (/** @type {any} */ tx) => {
          await tx.$queryRawUnsafe(sqlSetUp(timeoutMs));
          return work(tx);
        },
        { timeout: timeoutMs, maxWait: timeoutMs },
      ),
  };
}
