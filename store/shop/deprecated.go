package shop

import (
	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/db"
	"comanda/store/outbox"
)

// Released names whose work the book has taken over. It follows every report by itself, in the report's transaction.

const sqlWaitingInCode = `SELECT ` + outbox.TicketColumns + ` FROM outbox WHERE aggregate_id = $1 AND +status = 'pending' AND ` + isInCode

// StopUnbegun makes the tickets of an order's decision dead that can't have had an effect, and returns how many.
//
// Deprecated: Book a report that ends the order.
func (tx *Tx) StopUnbegun(orderID, why string) (n int64, err error) {
	waiting, err := db.Collect(tx.sql, sqlWaitingInCode, []any{orderID}, outbox.ScanTicket)
	if err != nil {
		return 0, err
	}
	for _, t := range waiting {
		stopped, err := tx.stopTicket(t, outbox.Plainly(why))
		if err != nil {
			return n, err
		}
		if stopped {
			n++
		}
	}
	return n, nil
}

// LowerDebt notes the amount that the shop still asks for an unpaid order.
//
// Deprecated: Book a report with that total.
func (tx *Tx) LowerDebt(o Order, asked string) error {
	total, err := money.Parse(asked)
	if err != nil {
		return err
	}
	if !o.Unpaid {
		return nil
	}
	if err := tx.Book(o.OrderID, "", book.Report{Total: &total}); err != nil {
		return err
	}
	return tx.followTouched()
}
