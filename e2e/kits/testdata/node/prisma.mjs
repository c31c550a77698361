// The shop with Prisma, behind a server that speaks in Request and Response.
import { createServer } from "node:http";
import { createRequire } from "node:module";
import { buffer } from "node:stream/consumers";
import { prismaDatabase } from "../../../../handlers/kits/node/index.mjs";
import { listen, openShop, options } from "./shop.mjs";

const load = createRequire(import.meta.url); // unlike import, it looks in NODE_PATH
/** @type {typeof import("@prisma/adapter-pg")} */
const { PrismaPg } = load("@prisma/adapter-pg");
/** @type {typeof import("@prisma/client")} */
const { PrismaClient } = load("@prisma/client");

const prisma = new PrismaClient({ adapter: new PrismaPg({ connectionString: process.env.DATABASE_URL }) });
const { comanda, routes } = await openShop(prismaDatabase(prisma, options), (tx, data) => tx.writes.create({ data }));

/** @param {Request} request */
async function handle(request) {
  const route = routes[new URL(request.url).pathname];
  return route ? Response.json(await route(await request.json())) : comanda.handle(request);
}

listen(
  createServer(async (incoming, outgoing) => {
    try {
      const headers = /** @type {Record<string, string>} */ (incoming.headers);
      const response = await handle(new Request(`http://127.0.0.1${incoming.url}`, { method: "POST", headers, body: await buffer(incoming) }));
      outgoing.writeHead(response.status, Object.fromEntries(response.headers)).end(await response.text());
    } catch (error) {
      outgoing.writeHead(500).end(String(error));
    }
  }),
);
