package shop

import (
	"cmp"
	"fmt"

	"comanda/schema/book"
	"comanda/schema/money"
)

// DisputeNote is a person's word, taken from a gateway's statement, that a payment was charged back or a dispute was won.
type DisputeNote struct {
	OrderID string
	At      int64 // of the statement's row; 0 if it has no date
	Won     int64 // the id of the chargeback that was reversed; 0 for a new one

	// Of a new chargeback. Known is the number of the order's chargebacks that the person has seen, struck ones aside.
	Amount money.Amount
	State  book.Progress
	Known  int

	Reference, Who string
}

// NoteDispute books a note. It returns false and changes nothing if the book has learnt of it meanwhile, so that it counts once.
func (tx *Tx) NoteDispute(n DisputeNote) (bool, error) {
	b, err := OpenBook(tx, n.OrderID)
	if err != nil {
		return false, err
	}
	m := book.Movement{OrderID: b.OrderID, Payment: b.payment, Kind: book.Chargeback, Teller: book.Person, Way: book.ByGateway, State: n.State,
		Amount: n.Amount.Like(b.Amount).String(), Currency: b.Currency, At: n.At, OwnID: fmt.Sprint("statement-", len(b.Rows.Movements))}
	if b.AtTill || !b.lacks(n) { // a till's money goes back only there
		return false, nil
	}
	action := "chargeback booked"
	if n.Won != 0 {
		action = "dispute won"
		r, _ := b.Refund(n.Won)
		m.State = book.Failed
		m.Amount = r.Amount.String()
		first := r.Movements[0] // a note joins the chargeback by one of its names
		if first.Teller == book.Person {
			m.OwnID = first.OwnID
		} else {
			m.GatewayID = cmp.Or(first.GatewayID, first.OwnID)
		}
	}
	if err := tx.Log(n.Who, action, b.OrderID, fmt.Sprintf("%s %s %.100s", m.Amount, b.Currency, n.Reference)); err != nil {
		return false, err
	}
	tx.touch(b.OrderID)
	if err := tx.insertMovements(m); err != nil {
		return true, err
	}
	return true, tx.touchPaidBy(b.payment)
}

// lacks reports whether the book still stands as the writer of a note has seen it.
func (b *OrderBook) lacks(n DisputeNote) bool {
	if n.Won != 0 {
		r, _ := b.Refund(n.Won)
		return r.Kind == book.Chargeback && r.Counts
	}
	return n.Amount.Sign() > 0 && b.chargebacks() == n.Known
}

func (b *OrderBook) chargebacks() (n int) {
	for _, r := range b.Refunds {
		if r.Kind == book.Chargeback && !r.Struck && r.OrderID == b.OrderID {
			n++
		}
	}
	return n
}
