import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";

import { Numbers } from "../static/booking/numbers.mjs";

// The forms' reader is tested by the same table.
const { regions, cases } = JSON.parse(readFileSync(new URL("../../../testdata/numbers.json", import.meta.url), "utf8"));

function numbersOf(region, code = "USD", sign = code) {
  const zero = (0).toFixed({ CLP: 0, PYG: 0, KWD: 3 }[code] ?? 2);
  return new Numbers({ region, currency: { code, sign, zero }, question: ({ Large, Small }) => `${Large} or ${Small}` });
}

function read(region, field, typed) {
  if (field === "percent") {
    return numbersOf(region).readPercent(typed);
  }
  const isQuantity = field === "piece" || field === "kilo";
  return isQuantity ? numbersOf(region).readQuantity(typed, field) : numbersOf(region, field).readAmount(typed);
}

test("typed numbers are read, or asked about, as the table says", () => {
  for (const { region, field, typed, read: wanted, asks } of cases) {
    const what = `${typed} as ${field} in ${region}`;
    if (!asks) {
      assert.equal(read(region, field, typed), wanted, what);
      continue;
    }
    assert.throws(() => read(region, field, typed), { message: asks.join(" or "), status: 400 }, what);
    for (const answer of asks) {
      assert.equal(read(region, field, answer), answer.replace(",", "."), what);
    }
  }
});

test("the till has the decimal mark of the other pages", () => {
  for (const [mark, tags] of Object.entries(regions)) {
    for (const region of tags) {
      assert.equal(numbersOf(region).decimal("1.5"), `1${mark}5`, region);
    }
  }
});

test("what the till writes is read back as the same number", () => {
  let seed = 1;
  const below = (n) => {
    seed = seed * 48271 % 2147483647;
    return seed % n;
  };
  const draw = (places) => {
    const whole = String(below(10 ** (1 + below(9))));
    return places ? `${whole}.${String(below(10 ** places)).padStart(places, "0")}` : whole;
  };
  for (const region of Object.values(regions).flat()) {
    for (const [code, sign, places] of [["MXN", "$", 2], ["CLP", "$", 0], ["PYG", "Gs.", 0], ["PEN", "S/", 2], ["KWD", "KWD", 3]]) {
      const numbers = numbersOf(region, code, sign);
      for (let i = 0; i < 100; i++) {
        const amount = draw(places);
        for (const written of [numbers.decimal(amount), numbers.figure(amount), sign + numbers.figure(amount), `${numbers.figure(amount)}\u00a0${code}`]) {
          assert.equal(numbers.readAmount(written), amount, `${written} in ${region}`);
        }
        for (const [unit, quantity] of [["piece", draw(0)], ["kilo", draw(below(4))]]) {
          for (const written of [numbers.decimal(quantity), numbers.measure(quantity, unit)]) {
            assert.equal(numbers.readQuantity(written, unit), quantity, `${written} in ${region}`);
          }
        }
        const percent = draw(below(5));
        assert.equal(numbers.readPercent(numbers.decimal(percent)), percent, region);
      }
    }
  }
});
