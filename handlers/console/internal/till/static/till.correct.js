// The owner's correction of a closing, a float, or cash that went in or out.
import { say } from "./till.js";
import { ask } from "./till.input.js";
import { book, nameOf } from "./till.acts.js";
import { current } from "./till.cash.js";

// correct returns the correction's entry, or null if the owner leaves.
export function correct(e) {
  const { total, closing } = current(e), stays = closing?.stays;
  const amountLabel = closing ? say("till.closing.counted") : say("till.drawer.amount");
  return ask({
    id: "correct", title: say("till.correct.title", { What: nameOf(e) }), lead: say("till.correct.lead"), ok: say("till.correct.do"), books: true,
    fields: [
      { name: "amount", label: amountLabel, value: total, money: true, need: true },
      ...(stays ? [{ name: "stays", label: say("till.cash.stays"), value: stays, money: true, need: true }] : []),
      { name: "note", label: say("till.drawer.reason"), need: true },
    ],
    submit: (values) => book("/api/till/corrections", { entry: e.number, was: total, stays_was: stays, ...values }),
  });
}
