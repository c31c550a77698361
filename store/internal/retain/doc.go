// Package retain removes what a shop no longer needs or may no longer keep. It prunes finished orders (prune.go) and an
// application's finished tickets (prune_own.go), forgets a customer (forget.go), gives free pages back (shrink.go), and
// records the nightly runs (tasks.go).
//
// It may delete and blot out rows of the layers below, in short transactions (batches.go). It never removes an event's
// row, a decision or a ledger row, and it keeps the key of each ticket of an application that it deletes.
package retain
