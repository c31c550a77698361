// Package retain removes what a shop no longer needs or may no longer keep. It prunes finished orders (prune.go), forgets
// a customer (forget.go), repeats that in a restored backup (restored.go), and records the nightly runs (tasks.go). Package prune
// has the retention of tickets and runs.
//
// It may delete and blot out rows of the layers below, in short transactions. It never removes an event's
// row, a decision or a ledger row, and it keeps the key of each ticket of an application that it deletes.
//
// # Pruning orders
//
// The shop's pruned.go brings a refund back for late news. For forget, wipe.go
// overwrites the freed bytes. A run writes for a few milliseconds at a time. While orders come it does so only every two
// seconds, until it has waited an hour in all. Each target's last success stays, since lookups are checked with it.
//
// An order's ticket that has failed, or that a person has acted on, stays without its body. A pruned order's audit trail keeps
// its verdict, and names the SHA-256 of the whole text. A gap of more than seven days in the records could be a clock that
// jumped, so it counts towards no age without --trust-clock. forget keeps the refs order, payment, charge, intent, gateway,
// location, variant and product. A target's answers are stored without tokens and query values, except for values shorter than
// 8 bytes.
//
// # What forgetting leaves
//
// After a customer is forgotten, some hashes and ids stay in the file, and could confirm a guess about who the customer was.
package retain
