// Package prune is the retention of an application's finished tickets (tickets.go) and runs (runs.go). It measures ages in spite
// of wrong clocks (horizon.go), works in short transactions (batches.go), and gives free pages back (shrink.go).
//
// Package retain prunes the shop's orders within the same Job.
//
// # Pruning an application's tickets
//
// tickets.go walks each own effect along outbox_effect_type, so sends pay for no further index, and cuts sets of up to 100
// tickets by their own end. The table effect_retention has each effect's keep. The first cut puts the key into pruned_keys,
// which also stands for the lost attempts in an audit trail and ends the chance of an undo. The ledger is not touched, so it
// tells done from discarded. The trigger outbox_key_was_pruned ignores an INSERT under such a key. On PostgreSQL a transaction
// whose snapshot is older than the pruning gets past it, and Add then says true; that ticket is deleted at its admission
// (TestRepeatFromAnOldSnapshot). The log's line about a ticket's addition goes with the ticket, and is the only one that may be
// deleted.
package prune
