package shop

import (
	"errors"

	"comanda/schema/book"
	"comanda/schema/till"
	"comanda/store/outbox"
)

// The till's journal has the facts of the rows that a repair has lost from a sale's book. Without its payments a sale would pass for a web order,
// whose money a gateway may give back. Without its payouts a return would be owed again, and without its own row it would
// lower no debt.

// Rebooked counts the rows that were added to the book.
type Rebooked struct{ Movements, Returns int64 }

// RebookAtTill adds the lost rows of a sale, or of a return of a sale. It leaves any other entry alone.
func RebookAtTill(tx *Tx, e till.Entry, added *Rebooked) error {
	isOfSale, err := tx.soldAtTill(e.OrderID)
	if err != nil {
		return err
	}
	if !isOfSale {
		return nil
	}
	if e.Kind == till.Return {
		if err := tx.rebookReturn(e, added); err != nil {
			return err
		}
		return tx.rebookMovements(e, tillPayouts(e), added)
	}
	all := tillMovements(e, book.Payment)
	owed := e.By(till.Account)
	if paid := e.Total.Sub(owed); !owed.IsZero() && !paid.IsZero() {
		all = append(all, depositOf(e.OrderID, paid.String()))
	}
	return tx.rebookMovements(e, all, added)
}

const sqlHasMovement = `SELECT 1 FROM movements WHERE order_id = $1 AND kind = $2 AND source = $3 AND way = $4 AND own_id = $5`

func (tx *Tx) rebookMovements(e till.Entry, all []book.Movement, added *Rebooked) error {
	var lost []book.Movement
	for _, m := range all {
		found, err := tx.sql.Find(sqlHasMovement, []any{m.OrderID, string(m.Kind), m.Source, string(m.Way), m.OwnID}, new(int64))
		if err != nil {
			return err
		}
		if !found {
			m.KnownAt = e.At
			lost = append(lost, m)
		}
	}
	added.Movements += int64(len(lost))
	return tx.insertMovements(lost...)
}

const sqlHasTillReturn = `SELECT 1 FROM returns WHERE order_id = $1 AND effect_key = $2`

// rebookReturn moves no stock, since that has happened.
func (tx *Tx) rebookReturn(e till.Entry, added *Rebooked) error {
	id := e.Number.String()
	key := outbox.Key(outbox.LedgerPartRefund, e.OrderID, id)
	found, err := tx.sql.Find(sqlHasTillReturn, []any{e.OrderID, key}, new(int64))
	if err != nil {
		return err
	}
	if found {
		return nil
	}
	b, err := ReadBook(tx, e.OrderID)
	if NoBook(err) {
		return nil
	}
	if err != nil {
		return err
	}
	r, err := PlanTillReturn(tx, b, e, false)
	if errors.As(err, new(*PartRefusal)) { // its money counts without its articles too
		err = nil
	}
	if err != nil {
		return err
	}
	r.ID = id
	r.Key = key
	r.At = e.At
	if err := tx.findPutBack(e.OrderID, &r); err != nil {
		return err
	}
	r.Seq, err = tx.sql.Seq()
	if err != nil {
		return err
	}
	added.Returns++
	return tx.insertReturns(OfOrder[book.Return]{e.OrderID, r})
}

const sqlKeyIsKnown = `SELECT 1 FROM outbox WHERE idempotency_key = $1 UNION ALL SELECT 1 FROM ledger WHERE effect_key = $1 LIMIT 1`

// findPutBack reads from a return's releases which of its goods went back into stock, since the journal does not say.
func (tx *Tx) findPutBack(orderID string, r *book.Return) error {
	for i, l := range r.Lines {
		wasReleased, err := tx.sql.Find(sqlKeyIsKnown, []any{outbox.Key(outbox.LedgerRelease, orderID, l.SKU, r.ID)}, new(int64))
		if err != nil {
			return err
		}
		if wasReleased {
			r.Lines[i].PutBack = l.Quantity
			r.Restock = true
		}
	}
	return nil
}
