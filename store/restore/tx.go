package restore

import (
	"comanda/store/db"
	"comanda/store/outbox"
)

// The outbox is embedded under an unexported name, so that callers get only the methods.
type outboxTx = outbox.Tx

// Tx is this layer's side of one transaction.
type Tx struct {
	*outboxTx
	sql *db.Tx
}

// In returns this layer's side of a transaction. The outbox must be that of a shop.
func In(tx *outbox.Tx) *Tx { return &Tx{outboxTx: tx, sql: outbox.SQL(tx)} }
