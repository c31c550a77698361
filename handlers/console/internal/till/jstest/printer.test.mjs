import assert from "node:assert/strict";
import { test } from "node:test";

import { Printer } from "../static/booking/printer.mjs";
import { milk, requestLost, Shop } from "./fakes.mjs";

/** Returns a printer whose server gives these answers in turn. An Error is thrown. */
async function printerWith(setUp, ...answers) {
  const next = async () => {
    const answer = answers.shift();
    if (answer instanceof Error) {
      throw answer;
    }
    return answer;
  };
  const printer = new Printer({ api: { read: async () => setUp, call: next }, tillName: () => "1", printsAlways: () => true });
  await printer.refresh();
  return printer;
}

test("only an act's first attempt asks for the drawer", async (t) => {
  const shop = new Shop(t);
  const printer = await printerWith({ printer: true, drawer: true });
  const queries = [];
  shop.queryOfAct = (isRetry) => {
    queries.push(printer.queryOfAct(isRetry));
    return "";
  };
  const page = await shop.openWith(milk);
  shop.server.failures = [requestLost];

  await page.sell();
  assert.deepEqual(queries, ["?paper=true&drawer=true", "?paper=true&drawer=false"]);
});

test("a till without a printer asks for nothing", async () => {
  const printer = await printerWith({ printer: false, drawer: false });
  assert.equal(printer.queryOfAct(false), "");
});

test("a job is followed to its end, and one that is lost counts as not printed", async () => {
  const pending = { id: "T-1", state: "pending" };
  const printer = await printerWith({ printer: true }, pending, { state: "no_paper" }, pending, new Error("404"));
  assert.equal((await printer.jobOf("T-1")).state, "no_paper");
  assert.deepEqual(await printer.print({ number: "T-1" }), { state: "unknown", paper_failed: true, drawer_failed: false });
});
