package shop

import "comanda/store/outbox/outboxtest"

var layer = &outboxtest.Layer[*DB]{Opener: Open} // a new database has no older orders, so its book needs no filling

// The shared fixtures, for this package's Tx.
var (
	migratedPath = layer.MigratedPath
	newPath      = layer.NewPath
	open         = layer.Open
	put          = outboxtest.Put[*Tx]
	update       = outboxtest.Update[*Tx]
)
