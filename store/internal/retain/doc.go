// Package retain removes what a shop no longer needs or may no longer keep. It prunes finished orders (prune.go), forgets
// a customer (forget.go), gives free pages back (shrink.go), and records the nightly runs (tasks.go).
//
// It may delete and blot out rows of the layers below, in short transactions (batches.go). It never removes an event's
// row, a decision or a ledger row, so no guard against a second effect knows of it.
package retain
