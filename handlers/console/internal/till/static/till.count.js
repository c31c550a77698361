// Books a float or a closing. A count far from the usual is confirmed first; the server books whatever it is asked to.
import { doubtAbout } from "./booking/counts.mjs";
import { api, button, figure, h, say, tillName } from "./till.js";
import { ask } from "./till.input.js";
import { book } from "./till.acts.js";
import { current } from "./till.cash.js";
import { printer } from "./till.printer.js";

const drawerPath = "/api/till/drawer";

// readDoubt has the server read the typed amount. If that fails there is no question, and the booking tells the fault.
async function readDoubt(request) {
  try {
    const [count, { items }] = await Promise.all([
      api.preview(drawerPath, { ...request, till: tillName() }),
      api.read("/api/till/journal", { kind: request.kind, limit: 100 }),
    ]);
    const earlier = items.filter((e) => e.till === count.till && e.currency === count.currency && !e.further_float);
    return { total: count.total, doubt: doubtAbout(request.kind, Number(count.total), earlier.map((e) => Number(current(e).total))) };
  } catch {
    return {};
  }
}

export async function bookCount(request) {
  const { total, doubt } = await readDoubt(request);
  if (doubt) {
    const isRight = await ask({
      id: "unusual", title: say("till.cash.sure", { Amount: figure(total) }), lead: say("till.cash." + doubt), ok: say("till.unusual.right"), books: true,
    });
    if (!isRight) throw new Error(say("till.cash.not_taken"));
  }
  return book(drawerPath, request);
}

// openToCount is a button for the form of a count, where a drawer is set up. A further opening needs the right to it.
export function openToCount(currency) {
  const wrong = h("p", { class: "wrong", role: "alert" });
  const open = () => book(drawerPath, { kind: "no_sale", to_count: true, currency }).then(() => "", (fault) => fault.message).then((text) => wrong.textContent = text);
  return printer.hasDrawer && h("div", {}, button(say("till.printer.to_count"), (e) => e.detail > 1 || open(), { class: "to-count", key: "F4" }), wrong);
}
