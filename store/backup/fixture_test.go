package backup

import "comanda/store/outbox/outboxtest"

var layer = outboxtest.OnOutbox(On)

// The shared fixtures, for this package's Tx.
var (
	noError   = outboxtest.NoError
	number    = outboxtest.Number
	openNew   = layer.New
	put       = outboxtest.Put[*Tx]
	wantError = outboxtest.WantError
)
