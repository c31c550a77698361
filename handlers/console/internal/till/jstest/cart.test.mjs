import assert from "node:assert/strict";
import { test } from "node:test";

import { bread, milk, Shop } from "./fakes.mjs";

function contents(cart) {
  return cart.lines.map((line) => `${line.quantity} ${line.name}`);
}

test("pieces of an article at its list price join its line", async (t) => {
  const { cart } = await new Shop(t).openWith(milk, bread, { ...milk, quantity: "3" });

  assert.deepEqual(contents(cart), ["4 Milk", "1 Bread"]);
  assert.equal(cart.priced.total, "157");
  assert.equal(cart.selected.name, "Milk");
});

const linesOfTheirOwn = {
  "a typed price": { ...milk, price: "20" },
  "a discount": { ...milk, discount: "10%" },
  "a weight": { ...milk, unit: "kilo" },
  "a fraction": { ...milk, quantity: "0.5" },
};
for (const [name, line] of Object.entries(linesOfTheirOwn)) {
  test(`a line with ${name} joins no other, and none joins it`, async (t) => {
    const { cart } = await new Shop(t).openWith(line, milk, line);

    assert.deepEqual(cart.lines.map((l) => l.quantity), [line.quantity, "1", line.quantity]);
  });
}

test("a line goes with its last piece, and a later press on it changes nothing", async (t) => {
  const { cart } = await new Shop(t).openWith(milk, bread);
  const id = cart.selected.id;

  await cart.count(id, -1);
  await cart.count(id, 1);
  assert.deepEqual(contents(cart), ["1 Milk"]);
  assert.equal(cart.selected.name, "Milk");
});

test("the selection stays within the lines", async (t) => {
  const { cart } = await new Shop(t).openWith(milk, bread);

  cart.moveSelection(1);
  assert.equal(cart.selected.name, "Bread");
  cart.moveSelection(-5);
  assert.equal(cart.selected.name, "Milk");
});

test("a line that the server or the cashier refuses leaves the cart as it was", async (t) => {
  const page = await new Shop(t).openWith(milk);

  await assert.rejects(page.cart.add({ ...bread, sku: "GONE" }), { code: "unknown_article" });
  page.confirmLine = () => {
    throw new Error("too many");
  };
  await assert.rejects(page.cart.add({ ...milk, quantity: "120" }), /too many/);
  assert.deepEqual(contents(page.cart), ["1 Milk"]);
  assert.equal(page.cart.priced.total, "28");
});

test("a fault of an older line is shown, and stops the sale until that line is removed", async (t) => {
  const shop = new Shop(t);
  const page = await shop.openWith(milk);
  delete shop.server.prices.MILK;

  await page.cart.add(bread);
  assert.equal(page.cartFault.line, 1);
  await assert.rejects(page.sell(), /without prices/);

  await page.cart.remove(page.cart.lines[0].id);
  assert.equal(page.cartFault, null);
  await page.sell();
  assert.deepEqual(shop.server.totals, ["45"]);
});

test("a new list price is warned of once, until it is dismissed", async (t) => {
  const shop = new Shop(t);
  const page = await shop.openWith(milk);
  shop.server.prices.MILK = 30;

  await page.cart.reprice();
  await page.cart.reprice();
  const { cart } = page.reload();
  assert.deepEqual(cart.warnings.map((warning) => warning.text), ["MILK: 28 to 30"]);

  cart.dismiss(cart.warnings[0].id);
  assert.deepEqual(cart.warnings, []);
});

test("another tab takes a parked cart, and parks its own", async (t) => {
  const shop = new Shop(t);
  const first = await shop.openWith(milk);
  const second = await shop.openWith(bread);
  first.cart.park();
  const id = first.cart.parked[0].id;

  await second.cart.unpark(id);
  await first.cart.unpark(id);
  assert.deepEqual(contents(first.cart), []);
  assert.deepEqual(contents(second.cart), ["1 Milk"]);
  assert.deepEqual(first.cart.parked.map(contents), [["1 Bread"]]);
});

test("a cart that is both parked and in a tab is booked once", async (t) => {
  const shop = new Shop(t);
  const page = await shop.openWith(milk);
  const crashed = page.reload();
  page.cart.park();

  await crashed.sell();
  await page.cart.unpark(page.cart.parked[0].id);
  await page.sell();
  assert.deepEqual(shop.server.totals, ["28"]);
});

test("a full storage loses no cart that is being parked or taken", async (t) => {
  const shop = new Shop(t);
  const page = await shop.openWith(milk);

  shop.localStorage.isFull = true;
  assert.throws(() => page.cart.park());
  assert.deepEqual(contents(page.cart), ["1 Milk"]);

  shop.localStorage.isFull = false;
  page.cart.park();
  page.sessionStorage.isFull = true;
  await page.cart.unpark(page.cart.parked[0].id);
  assert.deepEqual(page.reload().cart.parked.map(contents), [["1 Milk"]]);
});
