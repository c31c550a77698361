// The shop with pg, behind Express and express.json().
import { createServer } from "node:http";
import { createRequire } from "node:module";
import { pgDatabase } from "../../../../handlers/kits/node/index.mjs";
import { listen, openShop, options } from "./shop.mjs";

const load = createRequire(import.meta.url); // unlike import, it looks in NODE_PATH
/** @type {typeof import("express")} */
const express = load("express");
/** @type {typeof import("pg")} */
const { Pool } = load("pg");

const pool = new Pool({ connectionString: process.env.DATABASE_URL });
const { comanda, routes } = await openShop(pgDatabase(pool, options), (tx, { id, key, note }) =>
  tx.query("INSERT INTO writes VALUES ($1, $2, $3)", [id, key, note]),
);

const app = express();
app.use(express.json());
app.post("/comanda", comanda.listener);
for (const [path, route] of Object.entries(routes)) {
  app.post(path, async (request, response) => response.json(await route(request.body)));
}
listen(createServer(app));
