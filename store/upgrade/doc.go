// Package upgrade does the part of an upgrade that a schema step can't, since it takes arithmetic and JSON. It makes the rows
// of the book of money for orders that are older than the book, and keeps the sums that an older release has shown. For
// `upgrade --check` it lists the orders whose sums will change.
//
// Start at FillBook in fill.go, which lists the passes. Each row that a pass makes is called carried. CompareSums and
// CompareReadings only read, and do so in a database that still has an older schema.
//
// It reads the tables of the shop and the outbox as older releases left them, with the sentences in which those kept an
// order's money. For the book, its own SQL writes only book_cursor. All else it writes through package shop, mostly by the
// functions in for_upgrade.go there. It gives store.DB and outbox.Tx no method.
//
// ScrubAddresses in addresses.go takes the secret paths out of the addresses that older releases have stored.
//
// # The upgrade to the book
//
// Step 0033 makes the tables, takes the parts over and leaves a row in book_cursor. Open then carries the other rows of older
// orders in batches (store/upgrade/fill.go), and returns only when that row is gone
// (TestReleasedUpgradeSurvivesKills). A carried row keeps the sequence number of its origin, and changes no ticket and no past
// day. store/upgrade/sums_before.go reckons as older programs did, for upgrade --check alone (TestReleasedMoney).
//
// # The upgrade of the reading
//
// Step 0052 leaves the cursor again. Its pass (store/upgrade/readings.go) reads each order that others have reported
// on by today's rules and by the frozen ones of store/upgrade/oldbook. Where the results differ, it stores the old
// joins as kept remarks, which count in the likely reading only. upgrade --check lists the orders whose sums change all the
// same. Waiting tickets are put before the gate, and new notices about finished orders are closed (TestReleasedBook,
// TestSumsAreKept). A further pass reads each order that has a question by today's book, and drops the questions that it no longer
// asks (questions_anew.go). The last one revises the warnings of double payments (warnings.go).
package upgrade
