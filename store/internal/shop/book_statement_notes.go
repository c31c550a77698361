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
	action, fresh := "chargeback booked", n.Amount.Sign() > 0 && b.chargebacks() == n.Known
	if n.Won != 0 {
		r, _ := b.Refund(n.Won)
		if action, fresh = "dispute won", r.Kind == book.Chargeback && r.Counts; fresh {
			m.State, m.Amount = book.Failed, r.Amount.String()
			if first := r.Movements[0]; first.Teller == book.Person { // a note joins it by one of its names
				m.OwnID = first.OwnID
			} else {
				m.GatewayID = cmp.Or(first.GatewayID, first.OwnID)
			}
		}
	}
	if !fresh || b.AtTill { // a till's money goes back only there
		return false, nil
	}
	if err := tx.Log(n.Who, action, b.OrderID, fmt.Sprintf("%s %s %.100s", m.Amount, b.Currency, n.Reference)); err != nil {
		return false, err
	}
	tx.touch(b.OrderID)
	return true, cmp.Or(tx.insertMovements(m), tx.touchPaidBy(b.payment))
}

func (b *OrderBook) chargebacks() (n int) {
	for _, r := range b.Refunds {
		if r.Kind == book.Chargeback && !r.Struck && r.OrderID == b.OrderID {
			n++
		}
	}
	return n
}
