// Package views answers what people ask: lists, search, summaries, totals, stories, metrics, and the conditions that
// deserve an alert.
//
// It may read the tables of the outbox, the shop, the stock and the journal, and call them. It writes the order index
// (index.go), the customer index (customers_index.go), the sales sums (sales_write.go),
// other rows that can be made anew (derived_rows.go), the marks of
// orders that a box has to report, a person's choice of a statement's columns, and the record of the alerts that were told.
// No decision depends on it.
//
// The sentences of an order's timeline stand in the folder words, for commands, the API and the console alike (words.go).
package views
