import assert from "node:assert/strict";
import { test } from "node:test";

import { overdueAfterMs } from "../static/booking/booking.mjs";
import { milk, responseLost, Shop } from "./fakes.mjs";

const pin = "80417395";

async function limitedPage(t) {
  const shop = new Shop(t);
  shop.server.limit = { total: 0, pin };
  const page = await shop.openWith(milk);
  page.askApproval = async (approval) => {
    await approval.grant("ana", pin);
    return true;
  };
  return { shop, page };
}

test("an approved act is sent again byte for byte, and no PIN is stored", async (t) => {
  const { shop, page } = await limitedPage(t);
  page.askApproval = async (approval, refusal) => {
    assert.equal(approval.entry.total, "28");
    assert.deepEqual(refusal.lacks, ["discount"]);
    assert.equal(page.isLocked, false);
    await assert.rejects(approval.grant("ana", "0000"), { code: "wrong_pin" });
    await approval.grant("ana", pin);
    shop.server.failures.push(responseLost);
    return true;
  };

  const { duplicate } = await page.sell();
  assert.deepEqual(shop.server.totals, ["28"]);
  assert.equal(duplicate, false);
  assert.equal(new Set(shop.server.attempts.map((attempt) => attempt.body)).size, 1);
  const stored = page.sessionStorage.history.map((copy) => copy.getItem("comanda.till.tab")).join();
  assert.match(stored, /pending/);
  assert.doesNotMatch(stored, new RegExp(pin));
});

test("without an approval nothing is booked, and the cart stays", async (t) => {
  const { shop, page } = await limitedPage(t);
  page.askApproval = async () => false;

  await assert.rejects(page.sell(), { code: "needs_approval" });
  assert.deepEqual(shop.server.totals, []);
  assert.equal(page.booking.isPending, false);
  assert.equal(page.cart.lines.length, 1);
});

test("an act is not overdue because the owner was slow to come", async (t) => {
  const { shop, page } = await limitedPage(t);
  const approve = page.askApproval;
  page.askApproval = (approval) => {
    shop.time += overdueAfterMs;
    return approve(approval);
  };

  await page.booking.book("/api/till/drawer", { kind: "out", amount: "50" });
  assert.deepEqual(shop.server.totals, ["50"]);
  assert.equal(page.overdueQuestions, 0);
});

test("a reload after the approval books the act once, and asks nobody", async (t) => {
  const { shop, page } = await limitedPage(t);
  await new Promise((resolve) => {
    page.askApproval = (approval) => new Promise(() => approval.grant("ana", pin).then(resolve));
    page.sell();
  });

  const { entry } = await page.reload().booking.resume();
  assert.equal(entry.number, "T-1");
  assert.deepEqual(shop.server.totals, ["28"]);
});
