import assert from "node:assert/strict";
import { test } from "node:test";

import { ungrouped } from "../static/booking/amounts.mjs";

const cases = [
  ["20.000", "es-CL", 0, "20000"],
  ["1.250.000", "es-CL", 0, "1250000"],
  ["20.000", "en-US", 0, "20000"],
  ["20.000", "es-AR", 2, "20000"],
  ["1,000", "es-MX", 2, "1000"],
  ["20 000", "es-CR", 2, "20000"],
  ["1.000", "es-MX", 2, "1.000"],
  ["1,000", "es-AR", 2, "1,000"],
  ["1.500", "es-ES", 3, "1.500"],
  ["12.50", "es-CL", 0, "12.50"],
  ["0.500", "es-CL", 0, "0.500"],
  ["1.250,000", "es-CL", 0, "1.250,000"],
];
for (const [typed, region, places, sent] of cases) {
  test(`${typed} in ${region}, in a currency with ${places} decimals, is sent as ${sent}`, () => {
    assert.equal(ungrouped(typed, region, places), sent);
  });
}
