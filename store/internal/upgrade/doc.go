// Package upgrade does the part of an upgrade that a schema step can't, since it takes arithmetic and JSON. It makes the rows
// of the book of money for orders that are older than the book, and keeps the sums that an older release has shown. For
// `upgrade --check` it lists the orders whose sums will change.
//
// Start at FillBook in fill.go, which lists the passes. Each row that a pass makes is called carried. CompareSums and
// CompareReadings only read, and do so in a database that still has an older schema.
//
// It reads the tables of the shop and the outbox as older releases left them, with the sentences in which those kept an
// order's money. Its own SQL writes only book_cursor. All else it writes through package shop, mostly by the functions in
// for_upgrade.go there. It gives store.DB and store.Tx no method.
package upgrade
