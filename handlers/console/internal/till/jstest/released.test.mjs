// An upgrade loses and doubles no sale. These tests run the released scripts beside today's, on the same storage.
// e2e/browser/till_upgrade_test.go runs them against today's server, and says how their file was made.

import assert from "node:assert/strict";
import { webcrypto } from "node:crypto";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import vm from "node:vm";
import { gunzipSync } from "node:zlib";

import { overdueAfterMs } from "../static/booking/booking.mjs";
import { channelName } from "../static/booking/storage.mjs";
import { bread, MemoryStorage, milk, requestLost, responseLost, Shop } from "./fakes.mjs";

const releasedPage = new URL("../../../../../e2e/released/testdata/a269e49b/till-page.json.gz", import.meta.url);
const { scripts } = JSON.parse(gunzipSync(readFileSync(releasedPage)));

/** A tab with the released scripts. Their dialogs are replaced by a cashier who pays in cash. */
class ReleasedPage {
  #shop;
  #globals;

  constructor(t, shop) {
    this.#shop = shop;
    this.sessionStorage = new MemoryStorage();
    this.#globals = vm.createContext({
      document: { getElementById: () => ({ dataset: { words: "{}" } }) },
      addEventListener: () => {},
      localStorage: shop.localStorage,
      sessionStorage: this.sessionStorage,
      fetch: shop.server.fetch,
      crypto: webcrypto,
      Date: { now: () => shop.time },
      AbortSignal,
      setTimeout,
      BroadcastChannel: function (name) {
        const channel = new BroadcastChannel(name);
        t.after(() => channel.close());
        return channel;
      },
    });
    for (const name of ["till.js", "till.cart.js", "till.unusual.js", "till.pay.js"]) {
      this.run(scripts.find((script) => script.name === name).text);
    }
    Object.assign(this.#globals, { showLast: () => {}, ask: async () => true, askPayment: async () => true });
  }

  run(code) {
    return vm.runInContext(code, this.#globals);
  }

  async add(article) {
    await this.run(`addArticle(${JSON.stringify(article)}).then(saveTab)`);
  }

  /** Pays, and returns while the page waits in vain for its second attempt. */
  async leaveUnanswered(failure) {
    this.#shop.server.failures.push(failure);
    await new Promise((resolve) => {
      const waitForEver = () => {
        resolve();
        return new Promise(() => {});
      };
      this.#globals.lockPage = () => ({ pause: waitForEver });
      this.run("pay()");
    });
  }

  /** Returns the page of today's release that a reload shows. */
  reload() {
    return this.#shop.open(this.sessionStorage.copy());
  }
}

async function openReleased(t) {
  const shop = new Shop(t);
  const old = new ReleasedPage(t, shop);
  await old.add(milk);
  return { shop, old };
}

test("a cart of the released scripts goes on after the upgrade", async (t) => {
  const { shop, old } = await openReleased(t);

  const page = old.reload();
  await page.cart.add(milk);
  await page.cart.add(bread);
  assert.equal(page.cart.lines.length, 2);
  await page.sell();
  assert.deepEqual(shop.server.totals, ["101"]);
});

test("a cart that the released scripts have sold is not sold again from a copy", async (t) => {
  const { shop, old } = await openReleased(t);
  const copy = old.reload();
  await old.run("pay()");

  const { duplicate } = await copy.sell();
  assert.equal(duplicate, true);
  assert.deepEqual(shop.server.totals, ["28"]);
});

for (const failure of [requestLost, responseLost]) {
  for (const age of [0, overdueAfterMs]) {
    test(`a sale that the released scripts left after ${failure.name} is booked once, ${age} ms later`, async (t) => {
      const { shop, old } = await openReleased(t);
      await old.leaveUnanswered(failure);
      shop.time += age;

      const page = old.reload();
      page.wantsOverdue = true;
      await page.booking.resume();
      assert.deepEqual(shop.server.totals, ["28"]);
      assert.deepEqual(page.cart.lines, []);
      assert.equal(page.overdueQuestions, failure === requestLost ? 1 : 0); // the device has no copy of it
    });
  }
}

test("tabs of both releases sell each other's parked carts", async (t) => {
  const { shop, old } = await openReleased(t);
  old.run("park()");
  const page = await shop.openWith(bread);

  await page.cart.unpark(page.cart.parked[0].id);
  await page.sell();
  await old.run("unpark(parked()[0].id)");
  await old.run("pay()");
  assert.deepEqual(shop.server.totals, ["28", "45"]);
  assert.deepEqual(page.cart.parked, []);
});

test("a duplicate of a tab that still has the released scripts starts empty", async (t) => {
  const { old } = await openReleased(t);
  await old.run("claimTab()");
  const channel = new BroadcastChannel(channelName);
  t.after(() => channel.close());

  const copy = old.reload();
  assert.equal(copy.cart.lines.length, 1);
  await copy.tab.claim(channel, "copy");
  assert.equal(copy.cart.lines.length, 0);
});
