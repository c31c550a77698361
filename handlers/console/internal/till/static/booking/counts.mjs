// Judges whether a count of cash may be a typing error.
//
// It sees only the earlier counts of the till, which a cashier may read anyway. If it knew the expected sum, she could try
// amounts until the question stays away, and so learn that sum.

const countsCompared = 10;

/** A slip of one digit changes an amount tenfold, and a good day seldom fivefold. */
const timesTheUsual = 5;

/**
 * Returns why a count must be confirmed, or "" if it need not be.
 * @param {"float" | "closing"} kind
 * @param {number} count
 * @param {number[]} earlier The till's counts of this kind, newest first.
 * @returns {"" | "first" | "high" | "low"}
 */
export function doubtAbout(kind, count, earlier) {
  const sorted = earlier.filter((amount) => amount > 0).slice(0, countsCompared).sort((a, b) => a - b);
  if (sorted.length === 0) {
    return kind === "closing" && count > 0 ? "first" : "";
  }
  // By the median, a typing error that was never corrected does not become the usual.
  const lowerMedian = sorted[Math.floor((sorted.length - 1) / 2)];
  const upperMedian = sorted[Math.floor(sorted.length / 2)];
  if (count >= timesTheUsual * lowerMedian) {
    return "high";
  }
  return count * timesTheUsual <= upperMedian ? "low" : "";
}
