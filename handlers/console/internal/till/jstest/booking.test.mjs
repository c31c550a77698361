import assert from "node:assert/strict";
import { test } from "node:test";

import { overdueAfterMs } from "../static/booking/booking.mjs";
import { bread, milk, problem, requestLost, responseLost, Shop } from "./fakes.mjs";

const drawerPath = "/api/till/drawer";

test("a sale is booked, and the next cart is another sale", async (t) => {
  const shop = new Shop(t);
  const page = await shop.openWith(milk);

  const { entry, duplicate } = await page.sell();
  assert.equal(entry.number, "T-1");
  assert.equal(duplicate, false);
  assert.deepEqual(page.cart.lines, []);
  assert.equal(page.reload().booking.last.number, "T-1");

  await page.cart.add(milk);
  await page.sell();
  assert.deepEqual(shop.server.totals, ["28", "28"]);
});

test("equal acts are booked each, and leave the cart alone", async (t) => {
  const shop = new Shop(t);
  const page = await shop.openWith(milk);

  await page.booking.book(drawerPath, { kind: "in", amount: "50" });
  await page.booking.book(drawerPath, { kind: "in", amount: "50" });
  assert.deepEqual(shop.server.totals, ["50", "50"]);
  assert.equal(page.cart.lines.length, 1);
});

const unknownOutcomes = {
  "a lost request": [requestLost],
  "a lost response": [responseLost],
  "a commit with an unknown outcome": [problem(503, { maybe_kept: true })],
  "an internal error": [problem(500)],
  "a proxy's error": [() => new Response("{}", { status: 404 })],
  "a captive portal's page": [() => new Response("<html>")],
  "a captive portal's JSON": [() => new Response('{"number": "1"}')],
  "a lost response and an expired login": [responseLost, problem(401)],
  "a lost response and a full disk": [responseLost, problem(503, { reason: "disk-full" })],
};
for (const [name, failures] of Object.entries(unknownOutcomes)) {
  test(`after ${name} the same bytes are sent again, and booked once`, async (t) => {
    const shop = new Shop(t);
    const page = await shop.openWith(milk);
    shop.server.failures = [...failures];

    const { duplicate } = await page.sell();
    assert.deepEqual(shop.server.totals, ["28"]);
    assert.deepEqual(shop.server.attempts, Array(failures.length + 1).fill(shop.server.attempts[0]));
    assert.equal(duplicate, false);
    assert.equal(page.isLocked, false);
  });
}

const refusals = {
  "a full disk": [problem(503, { reason: "disk-full" })],
  "an expired login": [problem(401)],
  "a lost request and a refusal": [requestLost, problem(409, { refusal: { code: "no_credit" } })],
  "a lost request and a silent credit check": [requestLost, problem(503, { reason: "credit" })],
};
for (const [name, failures] of Object.entries(refusals)) {
  test(`after ${name} nothing is sent again, and the cart keeps its key`, async (t) => {
    const shop = new Shop(t);
    const page = await shop.openWith(milk);
    const key = page.cart.key;
    shop.server.failures = [...failures];

    await assert.rejects(page.sell(), /status/);
    assert.equal(page.isLocked, false);
    const reloaded = page.reload();
    assert.equal(await reloaded.booking.resume(), null);
    assert.deepEqual(shop.server.totals, []);
    assert.equal(reloaded.cart.key, key);
  });
}

test("a sale is not booked at another total than the cashier saw", async (t) => {
  const shop = new Shop(t);
  const page = await shop.openWith(milk);
  shop.server.prices.MILK = 30;

  await assert.rejects(page.sell(), { code: "total_changed" });
});

test("while an outcome is unknown the page is locked, and takes no other act", async (t) => {
  const shop = new Shop(t);
  const page = await shop.openWith(milk);
  await page.leaveUnanswered(requestLost);

  assert.equal(page.isLocked, true);
  await assert.rejects(page.booking.book(drawerPath, { kind: "in", amount: "50" }));
  assert.equal(await page.booking.resume(), null);
  assert.equal(shop.server.attempts.length, 1);

  page.booking.retryNow();
  await page.outcome;
  assert.deepEqual(shop.server.totals, ["28"]);
});

for (const failure of [requestLost, responseLost]) {
  test(`a reload after ${failure.name} books the act once, even if the login has expired`, async (t) => {
    const shop = new Shop(t);
    const page = shop.open();
    await page.leaveUnanswered(failure, () => page.booking.book(drawerPath, { kind: "out", amount: "50" }));
    shop.server.failures = [problem(401)];

    const { duplicate } = await page.reload().booking.resume();
    assert.deepEqual(shop.server.totals, ["50"]);
    assert.equal(duplicate, false);
  });
}

test("a tab that is restored to any moment of a sale books it no second time", async (t) => {
  const shop = new Shop(t);
  const page = await shop.openWith(milk);
  await page.sell();

  assert.equal(page.sessionStorage.history.length, 3);
  for (const storage of page.sessionStorage.history) {
    const restored = shop.open(storage);
    await restored.booking.resume();
    if (restored.cart.lines.length > 0) {
      const { duplicate } = await restored.sell();
      assert.equal(duplicate, true);
    }
    assert.deepEqual(shop.server.totals, ["28"]);
  }
});

test("a copy of a sold cart that has changed is refused once, and then is a sale of its own", async (t) => {
  const shop = new Shop(t);
  const page = await shop.openWith(milk);
  const copy = page.reload();
  await page.sell();

  await copy.cart.add(bread);
  await assert.rejects(copy.sell(), { code: "id_reused", about: "T-1" });
  await copy.sell();
  assert.deepEqual(shop.server.totals, ["28", "73"]);
});

test("copies of an emptied cart are sales of their own", async (t) => {
  const shop = new Shop(t);
  const page = await shop.openWith(bread);
  await page.cart.remove(page.cart.lines[0].id);

  for (const copy of [page.reload(), page.reload()]) {
    await copy.cart.add(milk);
    await copy.sell();
  }
  assert.deepEqual(shop.server.totals, ["28", "28"]);
});

test("an overdue sale that was booked is found without a question", async (t) => {
  const shop = new Shop(t);
  const page = await shop.openWith(milk);
  await page.leaveUnanswered(responseLost);
  shop.time += overdueAfterMs;

  const reloaded = page.reload();
  await reloaded.booking.resume();
  assert.equal(reloaded.overdueQuestions, 0);
  assert.deepEqual(reloaded.cart.lines, []);
  assert.deepEqual(shop.server.totals, ["28"]);
});

for (const clockStep of [overdueAfterMs, -overdueAfterMs]) {
  test(`a sale that is ${clockStep} ms old is booked only if the cashier wants it`, async (t) => {
    const shop = new Shop(t);
    const page = await shop.openWith(milk);
    await page.leaveUnanswered(requestLost);
    shop.time += clockStep;

    const declining = page.reload();
    await assert.rejects(declining.booking.resume(), /dropped/);
    assert.deepEqual(shop.server.totals, []);
    assert.equal(declining.cart.lines.length, 1);

    const accepting = page.reload();
    accepting.wantsOverdue = true;
    await accepting.booking.resume();
    assert.equal(accepting.overdueQuestions, 1);
    assert.deepEqual(shop.server.totals, ["28"]);
  });
}

test("an overdue closing is never booked", async (t) => {
  const shop = new Shop(t);
  const page = shop.open();
  page.wantsOverdue = true;
  await page.leaveUnanswered(requestLost, () => page.booking.book(drawerPath, { kind: "closing", amount: "100" }));
  shop.time += overdueAfterMs;

  page.booking.retryNow();
  await assert.rejects(page.outcome, /dropped/);
  assert.deepEqual(shop.server.totals, []);
});

test("an act that can't be stored is not sent, and does not block the next", async (t) => {
  const shop = new Shop(t);
  const page = await shop.openWith(milk);

  page.sessionStorage.isFull = true;
  await assert.rejects(page.sell(), /storage full/);
  assert.deepEqual(shop.server.attempts, []);

  page.sessionStorage.isFull = false;
  await page.sell();
  assert.deepEqual(shop.server.totals, ["28"]);
});

test("a booked act whose outcome can't be stored still counts as booked", async (t) => {
  const shop = new Shop(t);
  const page = await shop.openWith(milk);
  await page.leaveUnanswered(responseLost);

  page.sessionStorage.isFull = true;
  page.booking.retryNow();
  const { entry } = await page.outcome;
  assert.equal(entry.number, "T-1");

  await page.reload().booking.resume();
  assert.deepEqual(shop.server.totals, ["28"]);
});
