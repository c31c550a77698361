// Package outbox is the transactional outbox. A ticket is written in the transaction that promises an effect. A relay
// claims it, carries it out and settles it, and the ledger keeps the effect from happening twice.
//
// Read in this order: states.go, which lists every move of a ticket, tickets_insert.go,
// claim.go, settle.go and lease.go; for real targets attempts.go, past.go and evidence.go; for a person's acts acts.go;
// for restored files epochs.go and presumed_sends.go.
//
// It knows tickets, claims, leases, attempts, the ledger, targets, epochs and the operator log. Of a shop it knows only
// words: an order's id, the built-in ticket types (keys.go), and the causes of tickets (causes.go). Its SQL names no
// table of a shop but "shop", which holds only the name used in keys, and it imports only the engine and package form. The layers
// above hear of tickets through [Hooks], which run in the same transaction, and answer two questions about an order through
// [OrderSQL]. TestLayers in package store holds this.
//
// The methods of [DB] and [Tx] are also those of store.DB and store.Tx. A step that only a higher layer may take is
// therefore a function, such as [BeginEpoch].
package outbox
