// What both applications share: the checkout's statements, and the clients. ../kit.go creates the tables and checks them.
import { randomUUID } from "node:crypto";
import { createServer } from "node:http";
import { json } from "node:stream/consumers";

/** @typedef {{ id: string, sku: number, cents: number }} Order */

/**
 * @typedef {object} Turn
 * @property {number} clients
 * @property {number} ms
 * @property {string} url comanda's address, which is unknown when the application starts.
 * @property {string} token
 */

/** The default of pg, Knex and DBOS. */
export const poolSize = 10;

/** @type {Record<string, { sql: string, values: (order: Order) => (string | number)[] }>} */
export const steps = {
  "stock.reserve": { sql: "UPDATE stock SET reserved = reserved + 1 WHERE sku = $1", values: (order) => [order.sku] },
  "charge.record": { sql: "INSERT INTO charges VALUES ($1, $2)", values: (order) => [order.id, order.cents] },
  "order.confirm": { sql: "INSERT INTO confirmed_orders VALUES ($1)", values: (order) => [order.id] },
};

/**
 * Each client awaits one checkout after another. It buys an article of its own, so no run waits for another's row.
 * @param {Turn} turn
 * @param {(order: Order, turn: Turn) => Promise<void>} checkout
 */
async function takeTurn(turn, checkout) {
  /** @type {number[]} */
  const latencies = [];
  const began = performance.now();
  const client = async (/** @type {number} */ sku) => {
    do {
      const started = performance.now();
      await checkout({ id: randomUUID(), sku, cents: 300 }, turn);
      latencies.push(performance.now() - started);
    } while (performance.now() - began < turn.ms);
  };
  await Promise.all(Array.from({ length: turn.clients }, (_, sku) => client(sku)));
  return { latencies, seconds: (performance.now() - began) / 1000 };
}

/**
 * Takes a turn at each POST to /turn, until SIGINT.
 * @param {Parameters<typeof takeTurn>[1]} checkout
 * @param {import("node:http").RequestListener} [route] It gets all other requests.
 */
export function serve(checkout, route = (_, response) => response.writeHead(404).end()) {
  const server = createServer(async (request, response) => {
    if (request.url !== "/turn") {
      route(request, response);
      return;
    }
    try {
      response.end(JSON.stringify(await takeTurn(/** @type {Turn} */ (await json(request)), checkout)));
    } catch (error) {
      response.writeHead(500).end(String(error));
    }
  });
  server.keepAliveTimeout = 0; // connections outlast the other application's turns
  server.listen(0, "127.0.0.1", () => {
    const { port } = /** @type {import("node:net").AddressInfo} */ (server.address());
    console.log(`listening on 127.0.0.1:${port}`);
  });
  process.on("SIGINT", () => process.exit(0));
}
