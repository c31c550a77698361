package shop

import (
	"cmp"

	"comanda/schema/book"
)

// By movements_order.
const sqlShopsDispute = `SELECT own_id, state, amount, at FROM movements WHERE order_id = $1 AND kind = 'chargeback' AND teller = 'shop'
	AND own_id LIKE '` + book.DisputeID + `%' ORDER BY seq DESC LIMIT 1`

// nextDispute makes a movement of a shop's word on whether an order is disputed, if that is news. The shop gives no id,
// and a state only advances, so each dispute gets an id of its own.
func (tx *Tx) nextDispute(orderID string, r book.Report) ([]book.Movement, error) {
	if r.Dispute == nil || orderID == "" {
		return nil, nil
	}
	last := book.Movement{State: book.Failed} // an order without a dispute stands as after one that was won
	_, err := tx.sql.Find(sqlShopsDispute, []any{orderID}, &last.OwnID, (*string)(&last.State), &last.Amount, &last.At)
	if err != nil {
		return nil, err
	}
	m := *r.Dispute
	if m.State == last.State || last.State == book.Done { // a dispute that was lost stays so
		return nil, nil
	}
	// Shops date their reports to the second. Of a dispute and its end within one second, the dispute stands.
	outdated := r.At < last.At || (r.At == last.At && m.State == book.Failed)
	if r.At != 0 && outdated {
		return nil, nil
	}
	m.At = cmp.Or(r.At, tx.Now())
	m.OwnID = book.DisputeID + Digits(m.At)
	if last.State == book.Pending { // this is the outcome of the open dispute
		m.OwnID, m.Amount = last.OwnID, last.Amount
	}
	return []book.Movement{m}, nil
}
