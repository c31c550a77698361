import assert from "node:assert/strict";
import { test } from "node:test";

import { channelName } from "../static/booking/storage.mjs";
import { abandonedAfterMs } from "../static/booking/voids.mjs";
import { bread, milk, requestLost, responseLost, Shop } from "./fakes.mjs";

/** Returns a shop in which a tab was closed while its act had no outcome. */
async function afterClosedTab(t, failure, act) {
  const shop = new Shop(t);
  const closed = await shop.openWith(milk);
  await closed.leaveUnanswered(failure, act && (() => act(closed)));
  return shop;
}

test("the next tab finds that a closed tab's sale was booked, and no later one asks again", async (t) => {
  const shop = await afterClosedTab(t, responseLost);
  const next = shop.open();

  assert.equal(await next.booking.adopt(), true);
  const { entry } = await next.booking.resume();
  assert.equal(entry.number, "T-1");
  assert.deepEqual(next.cart.lines, []);
  assert.equal(next.overdueQuestions, 0);
  assert.equal(await shop.open().booking.adopt(), false);
});

test("a closed tab's act that was not booked is booked when the cashier wants it", async (t) => {
  const shop = await afterClosedTab(t, requestLost, (page) => page.booking.book("/api/till/drawer", { kind: "in", amount: "50" }));
  const next = shop.open();
  next.wantsOverdue = true;

  await next.booking.adopt();
  await next.booking.resume();
  assert.equal(next.overdueQuestions, 1);
  assert.deepEqual(shop.server.totals, ["50"]);
});

test("a closed tab's sale that the cashier drops leaves its cart in the next tab", async (t) => {
  const shop = await afterClosedTab(t, requestLost);
  const next = shop.open();

  await next.booking.adopt();
  await assert.rejects(next.booking.resume(), /dropped/);
  assert.deepEqual(shop.server.totals, []);
  assert.equal(next.cart.lines[0].sku, "MILK");
  assert.equal(await shop.open().booking.adopt(), false);
});

test("a closed tab's sale in doubt is not reported as abandoned", async (t) => {
  const shop = await afterClosedTab(t, requestLost);
  const other = shop.open();
  shop.time += abandonedAfterMs;

  other.voids.start();
  await other.voids.send();
  assert.equal(shop.server.voids.size, 0);
});

for (const [outcome, failure, wantsOverdue, totals] of [
  ["was booked", responseLost, false, ["28", "45"]],
  ["is booked now", requestLost, true, ["28", "45"]],
  ["is dropped", requestLost, false, ["45"]],
]) {
  test(`a tab keeps its own cart while it settles a closed tab's sale that ${outcome}`, async (t) => {
    const shop = await afterClosedTab(t, failure);
    const other = await shop.openWith(bread);
    other.wantsOverdue = wantsOverdue;

    assert.equal(await other.booking.adopt(), true);
    const reloaded = other.reload();
    reloaded.wantsOverdue = wantsOverdue;
    await reloaded.booking.resume().catch((fault) => assert.match(fault.message, /dropped/));
    assert.deepEqual(reloaded.cart.lines.map((line) => line.sku), ["BREAD"]);
    await reloaded.sell();
    assert.deepEqual(shop.server.totals, totals);
  });
}

test("a tab that was frozen does not book the act that the cashier has dropped in another", async (t) => {
  const shop = new Shop(t);
  const frozen = await shop.openWith(milk);
  frozen.tab.update({ holder: "frozen" });
  await frozen.leaveUnanswered(requestLost);
  const next = shop.open();
  await next.booking.adopt();
  await assert.rejects(next.booking.resume(), /dropped/);

  frozen.booking.retryNow();
  await assert.rejects(frozen.outcome, /dropped/);
  assert.deepEqual(shop.server.totals, []);
});

test("a reloaded tab does not book the act about which another is asking the cashier", async (t) => {
  const shop = new Shop(t);
  const first = await shop.openWith(milk);
  await first.leaveUnanswered(requestLost);
  const second = shop.open();
  await second.booking.adopt();
  await second.leaveUnanswered(requestLost, () => second.booking.resume());

  await assert.rejects(first.reload().booking.resume(), /dropped/);
  assert.deepEqual(shop.server.totals, []);
});

test("an open tab keeps its act", async (t) => {
  const shop = new Shop(t);
  const [first, second] = [await shop.openWith(milk), shop.open()];
  for (const page of [first, second]) {
    const channel = new BroadcastChannel(channelName);
    t.after(() => channel.close());
    await page.tab.claim(channel, shop.newId());
  }
  await first.leaveUnanswered(requestLost);

  assert.equal(await second.booking.adopt(), false);
});

test("a reopened tab does not book the act that the cashier has dropped in another", async (t) => {
  const shop = new Shop(t);
  const closed = await shop.openWith(milk);
  await closed.leaveUnanswered(requestLost, () => closed.booking.book("/api/till/drawer", { kind: "out", amount: "50" }));
  const next = shop.open();
  await next.booking.adopt();
  await assert.rejects(next.booking.resume(), /dropped/);

  await assert.rejects(closed.reload().booking.resume(), /dropped/);
  assert.deepEqual(shop.server.totals, []);
});
