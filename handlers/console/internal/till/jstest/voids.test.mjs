import assert from "node:assert/strict";
import { test } from "node:test";

import { doubtAbout } from "../static/booking/counts.mjs";
import { abandonedAfterMs, tickMs } from "../static/booking/voids.mjs";
import { bread, milk, problem, requestLost, responseLost, Shop } from "./fakes.mjs";

/** Returns a line for each void that the server has, after a page has sent its queue. */
async function reported(shop, page) {
  await page.voids.send();
  return [...shop.server.voids.values()].map((notice) => {
    const lines = notice.line_items.map((l) => `${l.quantity} ${l.name}` + (l.kept ? ` to ${l.kept.quantity}` : ""));
    return `${notice.cashier} ${notice.cause}${notice.was_shown ? " shown" : ""}: ${lines.join(", ")}`;
  });
}

test("every way of taking goods out of a cart is reported, and says whether the total was shown", async (t) => {
  const shop = new Shop(t);
  const page = await shop.openWith({ ...milk, quantity: "3" }, bread);
  const [first, second] = page.cart.lines;

  await page.cart.count(first.id, -1);
  await page.cart.replace({ ...page.cart.line(first.id), price: "20" }); // the sale will have this price
  page.cart.showTotal();
  await page.cart.count(first.id, 1);
  await page.cart.replace({ ...page.cart.line(first.id), price: "10" });
  await page.cart.remove(second.id);
  page.cart.clear();
  await page.cart.add(bread);
  await page.cart.remove(page.cart.selected.id);

  assert.deepEqual(await reported(shop, page), [
    "beto lowered: 3 Milk to 2",
    "beto lowered shown: 3 Milk to 3",
    "beto lowered shown: 1 Bread",
    "beto emptied shown: 3 Milk",
    "beto emptied: 1 Bread",
  ]);
  assert.equal(page.voids.openCarts, 0);
});

test("parking and a new list price are no voids", async (t) => {
  const shop = new Shop(t);
  const page = await shop.openWith(milk);
  page.cart.showTotal();

  page.cart.park();
  shop.time += abandonedAfterMs;
  page.voids.start();
  shop.server.prices.MILK = 20;
  await page.cart.unpark(page.cart.parked[0].id);

  assert.deepEqual(await reported(shop, page), []);
});

const failures = { "a lost request": requestLost, "a lost response": responseLost, "an expired login": problem(401) };
for (const [name, failure] of Object.entries(failures)) {
  test(`after ${name} the next cashier's tab sends the void, and the till goes on meanwhile`, async (t) => {
    const shop = new Shop(t);
    const closed = await shop.openWith(milk);
    shop.server.voidFailures.push(failure, failure);
    closed.cart.clear();
    await closed.voids.send();
    await closed.cart.add(bread);
    await closed.sell();
    shop.server.voids.clear();

    shop.cashier = "ana";
    const next = shop.open();
    assert.deepEqual(await reported(shop, next), ["beto emptied: 1 Milk"]);
    shop.server.voids.clear();
    assert.deepEqual(await reported(shop, next), []);
  });
}

test("a void that the server refuses does not hold up the next", async (t) => {
  const shop = new Shop(t);
  const page = await shop.openWith(milk, bread);
  shop.server.voidFailures.push(problem(400), problem(400));

  await page.cart.remove(page.cart.selected.id);
  await page.voids.send();
  shop.server.voidFailures = [];
  page.cart.clear();

  assert.deepEqual(await reported(shop, page), ["beto emptied: 1 Milk"]);
});

test("a void is sent although the storage is full", async (t) => {
  const shop = new Shop(t);
  const page = await shop.openWith(milk);
  shop.localStorage.isFull = true;

  page.cart.clear();

  assert.deepEqual(await reported(shop, page), ["beto emptied: 1 Milk"]);
});

test("the cart of a closed tab is reported, but neither a sold one nor that of an open tab", async (t) => {
  const shop = new Shop(t);
  const closed = await shop.openWith(milk);
  closed.cart.showTotal();
  const soldAndClosed = await shop.openWith(bread);
  await soldAndClosed.sell();
  shop.cashier = "ana";
  const open = await shop.openWith(bread, milk);

  open.voids.start();
  assert.deepEqual(await reported(shop, open), []);
  shop.time += abandonedAfterMs;
  shop.timers.tick(tickMs);

  assert.deepEqual(await reported(shop, open), ["beto abandoned shown: 1 Milk"]);
  assert.equal(open.voids.openCarts, 1);
});

test("a closing reports and ends the parked carts", async (t) => {
  const shop = new Shop(t);
  const page = await shop.openWith(milk);
  page.cart.showTotal();
  page.cart.park();
  shop.cashier = "ana";
  const closer = shop.open();

  closer.voids.abandonAll();

  assert.deepEqual(await reported(shop, closer), ["beto abandoned shown: 1 Milk"]);
  assert.deepEqual(page.cart.parked, []);
});

test("a cart that the next cashier empties stands with the one who showed its total", async (t) => {
  const shop = new Shop(t);
  const page = await shop.openWith(milk);
  page.cart.showTotal();
  shop.cashier = "ana";
  const next = page.reload();

  next.cart.clear();

  assert.deepEqual(await reported(shop, next), ["beto emptied shown: 1 Milk"]);
});

test("a count is doubted by the till's earlier counts alone", () => {
  assert.equal(doubtAbout("closing", 62200, []), "first");
  assert.equal(doubtAbout("float", 500, []), "");
  assert.equal(doubtAbout("closing", 62200, [580, 910, 640]), "high");
  assert.equal(doubtAbout("closing", 62.2, [580, 910, 640]), "low");
  assert.equal(doubtAbout("closing", 1900, [580, 910, 640]), "");
  assert.equal(doubtAbout("closing", 62200, [58000, 910]), "high");
  assert.equal(doubtAbout("closing", 622, [58000, 910, 640]), "");
});
