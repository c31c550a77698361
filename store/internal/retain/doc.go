// Package retain removes what a shop no longer needs or may no longer keep. It prunes finished orders (prune.go) and an
// application's finished tickets (prune_own.go), forgets a customer (forget.go), gives free pages back (shrink.go), and
// records the nightly runs (tasks.go).
//
// It may delete and blot out rows of the layers below, in short transactions (batches.go). It never removes an event's
// row, a decision or a ledger row, and it keeps the key of each ticket of an application that it deletes.
//
// # Pruning orders
//
// horizon.go measures ages, pruned.go brings a refund back for late news, and shrink.go gives free pages back and, for forget,
// overwrites the freed bytes. A run writes for a few milliseconds at a time. While orders come it does so only every two
// seconds, until it has waited an hour in all. Each target's last success stays, since lookups are checked with it.
//
// An order's ticket that has failed, or that a person has acted on, stays without its body. A pruned order's audit trail keeps
// its verdict, and names the SHA-256 of the whole text. A gap of more than seven days in the records could be a clock that
// jumped, so it counts towards no age without --trust-clock. forget keeps the refs order, payment, charge, intent, gateway,
// location, variant and product. A target's answers are stored without tokens and query values, except for values shorter than
// 8 bytes.
//
// # Pruning an application's tickets
//
// prune_own.go walks each own effect along outbox_effect_type, so sends pay for no further index, and cuts sets of up to 100
// tickets by their own end. The table effect_retention has each effect's keep. The first cut puts the key into pruned_keys,
// which also stands for the lost attempts in an audit trail and ends the chance of an undo. The ledger is not touched, so it
// tells done from discarded. The trigger outbox_key_was_pruned ignores an INSERT under such a key. On PostgreSQL a transaction
// whose snapshot is older than the pruning gets past it, and Add then says true; that ticket is deleted at its admission
// (TestRepeatFromAnOldSnapshot). The log's line about a ticket's addition goes with the ticket, and is the only one that may be
// deleted.
package retain
