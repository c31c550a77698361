// The offer of a float at the first sale of a shift. It comes with the cart's first line and not with its payment, where
// a cashier types the customer's cash without looking.
import { api, say, tab, till, tillName } from "./till.js";
import { ask, quiet } from "./till.input.js";
import { moneyOf } from "./till.acts.js";
import { isOff } from "./till.cash.js";
import { bookCount, openToCount } from "./till.count.js";
import { cart, queue } from "./till.cart.js";
import { scanned } from "./till.sell.js";

let drawerUnderWay = 0; // the id of a drawer that is known to have a sale or a float

async function shiftBegins(currency) {
  const { drawers } = await api.read("/api/till");
  const drawer = drawers.find((d) => d.till === tillName() && d.currency === currency);
  if (!drawer) return true;
  if (drawer.adds_float || drawer.id === drawerUnderWay) return false;
  for (const kind of ["sale", "float"]) { // a return or a payment of debt may have opened it
    const { items } = await api.read("/api/till/journal", { drawer: drawer.id, kind, limit: 1 });
    if (items.length) {
      drawerUnderWay = drawer.id;
      return false;
    }
  }
  return true;
}

// offerFloat asks once for a cart. No scan or key waits while the box is asked, and a silent box costs only the offer.
export async function offerFloat() {
  const { key, priced } = cart;
  const isNewCart = priced && tab.state.floatOfferedFor !== key;
  if (!isNewCart || !("sells" in till.dataset)) return;
  tab.update({ floatOfferedFor: key });
  const begins = await shiftBegins(priced.currency).catch(() => false);
  if (begins) queue(() => cart.key === key && askFloat(priced.currency)); // the cart may have been paid meanwhile
}

async function askFloat(currency) {
  await quiet();
  const float = await ask({
    id: "offer-float", title: say("till.float.title"), lead: say("till.float.lead"), ok: say("till.drawer.book"), pass: say("till.float.pass"), books: true, onScan: scanned,
    fields: [{ name: "amount", label: say("till.kind.float"), money: true }], extra: openToCount(currency),
    submit: ({ amount }) => bookCount({ kind: "float", amount, currency }),
  });
  if (float && isOff(float)) await ask({ id: "float-differs", title: say("till.cash.differs"), lead: say("till.cash.differs_lead"), extra: moneyOf(float) });
}
