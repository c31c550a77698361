// The checkout on comanda's kit. Its workflow is in ../kit.go.
import { Comanda, callsTable, pgDatabase } from "comanda";
import pg from "pg";
import { poolSize, serve, steps } from "./shop.mjs";

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL, max: poolSize });
await pool.query(callsTable);

const comanda = new Comanda(pgDatabase(pool, { outbox: process.env.OUTBOX }));
for (const [name, { sql, values }] of Object.entries(steps)) {
  comanda.transactional(name, async (tx, order) => {
    await tx.query(sql, values(order));
  });
}

serve(async (order, { url, token }) => {
  comanda.url = url;
  comanda.token = token;
  await comanda.transaction((tx) => comanda.start(tx, "checkout", order, { key: order.id }));
  const run = await comanda.waitForRun(order.id);
  if (run.state !== "completed") {
    throw new Error(`the checkout is ${run.state}: ${run.summary}`);
  }
}, comanda.listener);
