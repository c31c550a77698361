// Package journal knows what happens at the shop's own tills: sales, returns, payments of debt, cash that goes in and out,
// and closings. Each act is one numbered row that is never changed, and moves the sums of its till's drawer.
//
// Every act goes one way: it is planned unless it is a repeat, takes its number, writes the book or an account if it has
// to, and enters the journal. Start at BookReturn in returns.go; the shared steps are in journal.go, and the reckoning is
// in schema/till. A sale is decided by the director in handlers/triage, which calls the steps of sales.go in turn.
//
// A correction is a new entry. Readers get the wrong entry as it was booked, with its corrected figures beside: restated.go.
//
// It writes its own tables, and through package shop the book and the customers' accounts. It reads articles from package
// stock, and moves only those of a delivery: tickets do the rest. It reads rights and approvals from package login.
//
// A method that returns a *till.Refusal has booked nothing, so its transaction may go on.
package journal

import (
	"comanda/store/internal/engine"
	"comanda/store/internal/outbox"
	"comanda/store/internal/shop"
	"comanda/store/internal/stock"
)

// Lower layers are embedded under unexported names, which package store does not hand on.
type (
	outboxTx = outbox.Tx
	shopTx   = shop.Tx
	stockTx  = stock.Tx
)

// Tx is this layer's side of one transaction.
type Tx struct {
	*outboxTx
	*shopTx
	*stockTx
	sql *engine.Tx
}

// In returns this layer's side of a transaction.
func In(tx *outbox.Tx) *Tx { return &Tx{tx, shop.In(tx), stock.In(tx), outbox.SQL(tx)} }
