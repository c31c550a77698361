// This program adds a ticket twice through the types that openapi-typescript has written to api.d.ts.
import createClient from "openapi-fetch";
import type { components, paths } from "./api.js";

declare const process: { argv: string[] };

const client = createClient<paths>({ baseUrl: process.argv[2] });
const body: components["schemas"]["NewTicket"] = {
  aggregate_id: "ORD-ts", effect_type: "receipt", idempotency_key: "receipt:ts", not_before: new Date(Date.now() - 3600_000).toISOString(),
  payload: { customer_id: "CUS-7", amount: "5.00", currency: "MXN" },
};
const first = await client.POST("/api/tickets", { body });
const again = await client.POST("/api/tickets", { body });
const refused = await client.POST("/api/tickets", { body: { ...body, effect_type: "unknown" } });
console.log(first.data?.idempotency_key, again.data?.id === first.data?.id, refused.error?.status);

// @ts-expect-error A ticket needs its key.
export const incomplete: components["schemas"]["NewTicket"] = { aggregate_id: "a", effect_type: "receipt", payload: {} };
