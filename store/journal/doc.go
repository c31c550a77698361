// Package journal knows what happens at the shop's own tills: sales, returns, payments of debt, cash that goes in and out,
// and closings. Each act is one numbered row that is never changed, and moves the sums of its till's drawer.
//
// Every act goes one way: it is planned unless it is a repeat, takes its number, writes the book or an account if it has
// to, and enters the journal. Start at BookReturn in returns.go; the shared steps are in journal.go, and the reckoning is
// in schema/till. A sale is decided by the director in handlers/shop/triage, which calls the steps of sales.go in turn.
//
// It writes its own tables, and through package shop the book and the customers' accounts. It reads articles from package
// stock, and moves only those of a delivery: tickets do the rest. It reads rights and approvals from package login.
//
// A method that returns a *till.Refusal has booked nothing, so its transaction may go on.
//
// # Cash between shifts
//
// A closing may say how much cash stays in the drawer. The next shift's first float is compared with that, unless cash has
// moved before it. Without such a count, the cash that stayed is added to the expected sum (handover.go). Only a float and a
// closing look up the last closing, so this costs a sale nothing. A closing stores who worked its drawer, and
// till.Entry.Shares divides a difference among them.
//
// # Corrections
//
// A correction is a new entry that lists the entries whose figures it changes. Readers get each of those as it was booked,
// with the corrected figures in Restated (restated.go), and pages use till.Entry.Current. The correction's transaction moves
// the open drawer and the totals of the wrong entry's time. The sales sums subtract each restated entry's old exceptions and
// add its new ones, so a recount gives the same result. A corrected charge gets an account entry of the kind correction, which
// is in no total.
//
// # At the counter
//
//   - A difference between a float and what the last closing has left is recorded with both cashiers' names.
//   - A closing empties the carts that are parked on its device. The owner sees those, and all goods that were scanned and not
//     sold.
//   - A corrected entry can be corrected again.
//   - The page asks again if a closing's count is far from the till's usual ones. That says nothing about the expected sum.
package journal

import (
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/stock"
)

// The outbox is embedded under an unexported name, so that callers get only the methods.
type outboxTx = outbox.Tx

// Tx is this layer's side of one transaction.
type Tx struct {
	*outboxTx
	shop  *shop.Tx
	stock *stock.Tx
	sql   *db.Tx
}

// In returns this layer's side of a transaction.
func In(tx *outbox.Tx) *Tx { return &Tx{tx, shop.In(tx), stock.In(tx), outbox.SQL(tx)} }
