package shop

import (
	"errors"
	"slices"

	"comanda/schema/book"
	"comanda/schema/till"
	"comanda/store/outbox"
)

// A sale at the till is an order whose payments the till has booked. Its goods have left with the customer, so nothing
// stops its lines or takes it back. Its money goes back at the till, and never by a ticket.

// The errors of an act or an order that belongs to the till.
var (
	ErrAtTill  = errors.New("this order was sold at the till, so its money goes back at the till")
	ErrTillsID = errors.New("this id is of the series in which comanda's own till numbers its sales: give the order another")
)

var errAtTill = &PartRefusal{Code: "at_till", Why: ErrAtTill.Error()}

const sqlIsSeries = `SELECT 1 FROM till_series WHERE series = $1`

// soldAtTill reports whether an id is, or will be, that of a sale at the till. An id of another form costs no look-up.
func (tx *Tx) soldAtTill(id string) (bool, error) {
	n, is := till.NumberOf(id)
	if !is {
		return false, nil
	}
	return tx.sql.Find(sqlIsSeries, []any{n.Series}, new(int64))
}

// refuseTillsID returns ErrTillsID for a sender's event with an id of the till. A series is drawn at random among those
// that no order has, so a sender meets it only by copying it.
func (tx *Tx) refuseTillsID(e Event) error {
	if e.Source == book.Till {
		return nil
	}
	for _, id := range []string{e.OrderID, e.EventID} {
		taken, err := tx.soldAtTill(id)
		if err != nil {
			return err
		}
		if taken {
			return ErrTillsID
		}
	}
	return nil
}

// tillMovements are an entry's payments as rows of the book, without the rounding of cash.
func tillMovements(e till.Entry, kind book.Kind) (all []book.Movement) {
	for _, w := range till.Ways() {
		m := book.Movement{OrderID: e.OrderID, Kind: kind, Teller: book.Person, Source: book.Till, Way: book.Way(w), State: book.Done,
			Amount: e.Exactly(w).String(), Currency: string(e.Currency), At: e.At}
		if w == till.Account {
			m.Way = book.ByDebt
		}
		// A payment of the till is what marks an order as sold there, so a gift gets one of 0 in cash.
		marksGift := kind == book.Payment && e.Total.IsZero() && w == till.Cash
		if !e.Exactly(w).IsZero() || marksGift {
			all = append(all, m)
		}
	}
	return all
}

// tillPayouts are the rows of the book for the money that a return of a sale has paid out.
func tillPayouts(e till.Entry) []book.Movement {
	id := e.Number.String()
	paid := slices.DeleteFunc(tillMovements(e, book.Refunded), func(m book.Movement) bool { return m.Way == book.ByDebt })
	for i, m := range paid {
		paid[i].OwnID = id + " " + string(m.Way)
		paid[i].Pays = outbox.Key(outbox.LedgerPartRefund, e.OrderID, id)
	}
	return paid
}

// BookTillSale puts the payments of a sale into the book of its order.
func BookTillSale(tx *Tx, sale till.Entry) error {
	return tx.insertMovements(tillMovements(sale, book.Payment)...)
}

// PlanTillReturn checks a return of a sale against its order's book, and writes nothing. It may return a *PartRefusal.
func PlanTillReturn(tx *Tx, b *OrderBook, e till.Entry, restock bool) (r book.Return, err error) {
	var goods []PartLine
	for _, l := range e.Goods() {
		goods = append(goods, PartLine{SKU: l.SKU, Quantity: quantityOf(l.Quantity)})
	}
	r = book.Return{Cause: book.ForPart, Amount: e.Total, ToAccount: e.By(till.Account), Restock: restock && len(goods) > 0, Promise: book.Stands}
	r.Lines, err = tx.planLines(b, goods, r.Restock)
	return r, err
}

// BookTillReturn puts a planned return and its money into the book. Its entry must have its number by now.
func BookTillReturn(tx *Tx, r book.Return, e till.Entry) (err error) {
	r.ID, r.At = e.Number.String(), e.At
	r.Key = outbox.Key(outbox.LedgerPartRefund, e.OrderID, r.ID)
	if r.Seq, err = tx.sql.Seq(); err != nil {
		return err
	}
	tx.touch(e.OrderID)
	if err := tx.write(unwritten{[]OfOrder[book.Return]{{e.OrderID, r}}, tillPayouts(e)}); err != nil {
		return err
	}
	if err := tx.restock(e.OrderID, r); err != nil {
		return err
	}
	return tx.followTouched()
}
