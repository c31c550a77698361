import assert from "node:assert/strict";
import { test } from "node:test";

import { channelName } from "../static/booking/storage.mjs";
import { MemoryStorage, milk, Shop } from "./fakes.mjs";

function openChannel(t) {
  const channel = new BroadcastChannel(channelName);
  t.after(() => channel.close());
  return channel;
}

test("a duplicated tab starts empty", async (t) => {
  const page = await new Shop(t).openWith(milk);
  await page.tab.claim(openChannel(t), "first");

  const copy = page.reload();
  await copy.tab.claim(openChannel(t), "second");
  assert.equal(copy.cart.lines.length, 0);
  assert.equal(page.cart.lines.length, 1);
});

test("the next page of a tab keeps its cart", async (t) => {
  const page = await new Shop(t).openWith(milk);
  await page.tab.claim(openChannel(t), "first");
  page.tab.release();

  const next = page.reload();
  await next.tab.claim(openChannel(t), "second");
  assert.equal(next.cart.lines.length, 1);
});

test("a crashed tab keeps its cart", async (t) => {
  const shop = new Shop(t);
  const page = await shop.openWith(milk);
  const channel = openChannel(t);
  await page.tab.claim(channel, "first");
  channel.close();

  const restored = page.reload();
  const claimed = restored.tab.claim(openChannel(t), "second");
  shop.timers.runAll();
  await claimed;
  assert.equal(restored.cart.lines.length, 1);
});

test("a till with corrupt storage still sells", async (t) => {
  const shop = new Shop(t);
  shop.localStorage.setItem("comanda.till.parked", "[{");
  const page = shop.open(new MemoryStorage([["comanda.till.tab", '{"cart":']]));

  assert.deepEqual(page.cart.parked, []);
  await page.cart.add(milk);
  await page.sell();
  assert.deepEqual(shop.server.totals, ["28"]);
});
