// Package stock knows the shop's articles and their levels. A level is the sum of an article's movements, which are only
// added to.
//
// It writes only its own tables. Of the outbox it uses the operator log, and asks whether a real warehouse keeps the stock.
// It knows no order: package shop tells it of each ticket that has moved goods, in the transaction of the ledger's row.
//
// An article has several names, and find in names.go leads from a line to its article. The tickets of lines that name none
// wait in missed_moves until a person, an import or a later order gives the name (match.go).
//
// A count stays right while sales go on and tickets wait: see count in moves.go, and TestCountWhileTicketsWait.
package stock

import (
	"comanda/store/internal/engine"
	"comanda/store/internal/outbox"
)

// The outbox is embedded under an unexported name, which package store does not hand on.
type outboxTx = outbox.Tx

// Tx is this layer's side of one transaction.
type Tx struct {
	*outboxTx
	sql *engine.Tx
}

// In returns this layer's side of a transaction.
func In(tx *outbox.Tx) *Tx { return &Tx{outboxTx: tx, sql: outbox.SQL(tx)} }
