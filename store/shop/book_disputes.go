package shop

import (
	"cmp"
	"slices"

	"comanda/schema/book"
	"comanda/store/db"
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

// withLostDispute makes a chargeback of the record by which a shop tells of a lost dispute. Nothing but its words sets it
// apart from a person's record, and those are translated. So a new record counts as the loss if it comes with the end of
// the open dispute, and a known one stays what it was booked as.
func (tx *Tx) withLostDispute(orderID string, r book.Report) (book.Report, error) {
	tellsOfDisputes := r.Dispute != nil || len(r.EndDispute) > 0
	if orderID == "" || !tellsOfDisputes || !slices.ContainsFunc(r.Movements, isShopsRecord) {
		return r, nil
	}
	known, err := db.Collect(tx.sql, sqlBookMovements, []any{TextList([]string{orderID}), TextList(nil)}, ScanMovement)
	if err != nil {
		return r, err
	}
	news, err := tx.nextDispute(orderID, r)
	if err != nil {
		return r, err
	}
	disputeEnds := len(news) > 0 && news[0].State == book.Failed
	r.Movements = slices.Clone(r.Movements)
	for i, m := range r.Movements {
		if !isShopsRecord(m) {
			continue
		}
		first := slices.IndexFunc(known, func(k book.Movement) bool { return k.Teller == book.Shop && k.OwnID == m.OwnID })
		lostBefore := first >= 0 && known[first].Kind == book.Chargeback
		lostNow := first < 0 && disputeEnds && slices.Contains(r.EndDispute, m.OwnID)
		if !lostBefore && !lostNow {
			continue
		}
		m.Kind, m.Way, m.State = book.Chargeback, book.ByGateway, book.Done
		r.Movements[i] = m
		if lostBefore { // an order that is on hold after its loss has no new dispute
			r.Dispute = nil
		}
	}
	return r, nil
}

func isShopsRecord(m book.Movement) bool {
	return m.Kind == book.Refunded && m.Teller == book.Shop && m.OwnID != ""
}
