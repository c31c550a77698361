// Package sales makes the owner's reports from the store's sums: sales and profit beside the period before, articles,
// departments, cashiers and debts. The console and `comanda report` show the same figures, and offer the same tables.
//
// # Edge cases
//
//   - A line without a price adds only its quantity, unless it is the order's only line: that one counts at the order's amount,
//     less shipping.
//   - A piece that goes back into stock gives its cost back, whether you restocked it in comanda or at your web shop. A damaged
//     piece keeps its cost. When the web shop's cancellation has restocked an order, a later return moves neither stock nor
//     cost, so count the article if a piece turns out to be damaged.
//   - Losses without a cost are only counted. An article's first count is no surplus.
//   - Only the till's page knows the carts and who had them. A browser whose data is erased loses those that it has not sent
//     yet.
package sales
