// The functions and routes that both Node.js applications have. ../django/shop.py has the same.
import { Comanda, Rejection, WaitError, callsTable } from "../../../../handlers/kits/node/index.mjs";

/** @typedef {import("../../../../handlers/kits/node/index.mjs").Call} Call */

export const options = { timeoutMs: Number(process.env.HUNG_MS) };

/**
 * Tells the test where a call is. The test may hold it there, or kill this process.
 * @type {(point: string, note: string, call: Call) => Promise<unknown>}
 */
const reach = async (point, note, { key }) => (await fetch(`${process.env.POINTS_URL}?${new URLSearchParams({ point, note, key })}`)).text();

/**
 * @template {object} Tx
 * @param {import("../../../../handlers/kits/node/index.mjs").Database<Tx>} database
 * @param {(tx: Tx, row: { id: string, key: string, note: string }) => Promise<unknown>} insert Adds a row to the table writes.
 */
export async function openShop(database, insert) {
  /** @type {WeakMap<Tx, (point: string) => Promise<unknown>>} */
  const reporters = new WeakMap();
  const comanda = new Comanda({
    ...database,
    async transaction(work) {
      const { result, report } = await database.transaction(async (tx) => {
        const outcome = { result: await work(tx), report: reporters.get(tx) };
        await outcome.report?.("before the commit");
        return outcome;
      });
      await report?.("after the commit");
      return result;
    },
  });

  /** @type {(tx: Tx, key: string, note: unknown) => Promise<unknown>} */
  const write = (tx, key, note) => insert(tx, { id: crypto.randomUUID(), key, note: String(note) });

  /** @type {Record<string, (tx: Tx, ticket: any) => Promise<boolean>>} */
  const verbs = {
    add: (tx, { name, data, key }) => comanda.add(tx, name, data, { key }),
    start: (tx, { name, data, key }) => comanda.start(tx, name, data, { key }),
    signal: (tx, { run, name, data, key }) => comanda.signal(tx, run, name, data, { key }),
    cancel: (tx, { run }) => comanda.cancel(tx, run),
  };

  /** @type {(tx: Tx, tickets?: any[]) => Promise<boolean[]>} */
  const addAll = async (tx, tickets = []) => {
    const added = [];
    for (const ticket of tickets) {
      added.push(await verbs[ticket.verb](tx, ticket));
    }
    return added;
  };

  /** @type {(payload: any) => unknown} */
  const end = ({ end: how, value }) => {
    switch (how) {
      case "reject":
        throw new Rejection("sold out");
      case "throw":
        throw new Error("out of order");
      case "set":
        return { members: new Set([1]) };
      case "nan":
        return { total: NaN };
      default:
        return value;
    }
  };

  /** @type {(tx: Tx, payload: any, call: Call) => Promise<unknown>} */
  const work = async (tx, payload, call) => {
    const report = (/** @type {string} */ point) => reach(point, String(payload.note), call);
    reporters.set(tx, report);
    await report("before the function");
    if (payload.first) {
      await database.query(tx, payload.first, []);
    }
    await write(tx, call.key, payload.note);
    await addAll(tx, payload.tickets);
    if (payload.account) {
      const sql = "UPDATE accounts SET balance = balance + $1 WHERE name = $2 RETURNING balance";
      const [{ balance }] = await database.query(tx, sql, [payload.amount, payload.account]);
      if (balance < 0) {
        throw new Rejection("not enough");
      }
    }
    await report("after the write");
    if (payload.last) {
      await database.query(tx, payload.last, []).catch(() => {});
    }
    return end(payload);
  };
  for (const name of String(process.env.FUNCTIONS).split(" ")) {
    comanda.transactional(name, work);
  }
  comanda.external("external", async (payload, call) => {
    await reach("outside", payload.note, call);
    return end(payload);
  });

  if (process.env.MIGRATE) {
    await database.transaction((tx) => database.query(tx, callsTable, []));
  }

  /** @type {Record<string, (body: any) => Promise<unknown>>} */
  const routes = {
    "/order": (body) =>
      comanda.transaction(async (tx) => {
        await write(tx, "", body.note);
        const added = await addAll(tx, body.tickets);
        end(body);
        return added;
      }),
    "/wait": async ({ run, step, ms: timeoutMs }) => {
      try {
        return { value: step ? await comanda.waitForStep(run, step, { timeoutMs }) : (await comanda.waitForRun(run, { timeoutMs })).state };
      } catch (error) {
        return error instanceof WaitError ? { last: error.run?.state ?? "unseen" } : { error: String(error) };
      }
    },
  };
  return { comanda, routes };
}

/** @param {import("node:http").Server} server */
export function listen(server) {
  server.listen(0, "127.0.0.1", () => console.log(/** @type {import("node:net").AddressInfo} */ (server.address()).port));
}
