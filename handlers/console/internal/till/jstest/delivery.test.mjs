import assert from "node:assert/strict";
import { test } from "node:test";

import { deliveriesPath } from "../static/booking/delivery.mjs";
import { bread, milk, responseLost, Shop } from "./fakes.mjs";

test("a delivery keeps the lines that the server takes, also over a reload and a sale", async (t) => {
  const page = await new Shop(t).openWith(milk);
  await page.delivery.put(milk, "24");
  await page.delivery.put(bread, "1");
  await page.delivery.put(bread, "6");
  await page.delivery.put(milk, "12", 0);
  page.delivery.remove(1);
  await assert.rejects(page.delivery.put({ sku: "GONE", name: "Gone", unit: "piece" }, "1"));
  await page.sell();

  assert.deepEqual(page.reload().delivery.request("Dairy"), {
    line_items: [{ sku: "MILK", quantity: "12" }, { sku: "BREAD", quantity: "6" }],
    note: "Dairy",
  });
});

test("a delivery whose response was lost is not offered again", async (t) => {
  const shop = new Shop(t);
  const page = await shop.openWith(milk);
  await page.delivery.put(milk, "24");
  await page.leaveUnanswered(responseLost, () => page.booking.book(deliveriesPath, page.delivery.request("")));

  const reloaded = page.reload();
  await reloaded.booking.resume();
  assert.equal(shop.server.journal.length, 1);
  assert.deepEqual(reloaded.delivery.lines, []);
  assert.equal(reloaded.cart.lines.length, 1);
});
