// The checkout on DBOS. A run starts at once, without a queue, and a step's record commits with its rows.
import { DBOS } from "@dbos-inc/dbos-sdk";
import { KnexDataSource } from "@dbos-inc/knex-datasource";
import { poolSize, serve, steps } from "./shop.mjs";

/** @typedef {import("./shop.mjs").Order} Order */

const url = process.env.DATABASE_URL;
const tables = new KnexDataSource("shop", { client: "pg", connection: url, pool: { max: poolSize } });

const transactions = Object.entries(steps).map(([name, { sql, values }]) => {
  const statement = sql.replace(/\$\d/g, "?");
  const write = async (/** @type {Order} */ order) => {
    await tables.client.raw(statement, values(order));
  };
  return tables.registerTransaction(write, { name });
});

/** @param {Order} order */
async function checkout(order) {
  for (const transaction of transactions) {
    await transaction(order);
  }
}
const workflow = DBOS.registerWorkflow(checkout);

DBOS.setConfig({ name: "shop", systemDatabaseUrl: url, systemDatabasePoolSize: poolSize, runAdminServer: false, enableOTLP: false });
await DBOS.launch();

serve(async (order) => {
  const run = await DBOS.startWorkflow(workflow, { workflowID: order.id })(order);
  await run.getResult();
});
