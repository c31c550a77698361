// The figures of a float, a closing and a correction, as rows for sums in till.acts.js.
import { figure, isZero, say } from "./till.js";

// current is an entry with its corrected figures in place of the booked ones.
export const current = (e) => ({ ...e, ...e.corrected });

export const personName = (who) => who || say("till.cash.nobody");

// atFirst names the booked figure if it was corrected, and is "" otherwise.
export const atFirst = (booked, now) => booked === now ? "" : say("till.correct.at_first", { Amount: figure(booked) });

// isOff reports whether a count differs from what the drawer should have held.
export const isOff = (e) => !isZero((e.closing ?? e.handover)?.difference);

function row(label, now, booked = now) {
  const before = atFirst(booked, now);
  return [before ? `${label} (${before})` : label, now];
}

function differenceRow(difference, short, over, kind) {
  if (isZero(difference)) return [say("till.closing.right"), difference, kind];
  return [difference.startsWith("-") ? short : over, difference.replace("-", ""), kind + " off"];
}

function handoverRows(e, kind) {
  const { handover } = current(e);
  if (!handover) return [];
  const Name = personName(handover.left_by);
  if (!handover.counted) return [row(say("till.cash.carried", { Name }), handover.left, e.handover.left)];
  return [
    row(say("till.cash.left", { Name }), handover.left, e.handover.left),
    row(say("till.cash.float_of", { Name: personName(handover.taken_by) }), handover.counted, e.handover.counted),
    (kind || !isZero(handover.difference)) && differenceRow(handover.difference, say("till.cash.float_short"), say("till.cash.float_over"), kind),
  ];
}

function closingRows(e) {
  const { expected, counted, difference, stays, taken_out } = current(e).closing;
  return [
    ...handoverRows(e, ""),
    row(say("till.closing.expected"), expected, e.closing.expected),
    row(say("till.closing.counted"), counted, e.closing.counted),
    differenceRow(difference, say("till.closing.short"), say("till.closing.over"), "main"),
    stays && row(say("till.cash.stays"), stays, e.closing.stays),
    stays && row(say("till.cash.taken_out"), taken_out),
  ];
}

function correctionRows({ of, was, is, stays }) {
  return [
    [say("till.correct.was", { Number: of }), was],
    [say("till.correct.is"), is, "main"],
    stays && row(say("till.cash.stays"), stays.is, stays.was),
  ];
}

// cashRows returns null for an entry that has only payments to show.
export function cashRows(e) {
  if (e.closing) return closingRows(e);
  if (e.corrects) return correctionRows(e.corrects);
  return e.handover ? handoverRows(e, "main") : null;
}
