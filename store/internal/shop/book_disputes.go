package shop

import (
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
	m, last := *r.Dispute, book.Movement{State: book.Failed}
	_, err := tx.sql.Find(sqlShopsDispute, []any{orderID}, &last.OwnID, (*string)(&last.State), &last.Amount, &last.At)
	m.At = r.At
	switch {
	case err != nil, m.State == last.State, last.State == book.Done:
		return nil, err
	case r.At == 0:
		m.At = tx.Now()
	case r.At < last.At, r.At == last.At && m.State == book.Failed: // an older report; within one second the dispute stands
		return nil, nil
	}
	m.OwnID = book.DisputeID + Digits(m.At)
	if last.State == book.Pending {
		m.OwnID, m.Amount = last.OwnID, last.Amount
	}
	return []book.Movement{m}, nil
}
