package shop

import (
	"cmp"
	"encoding/json"
	"slices"

	"comanda/schema/book"
	"comanda/store/outbox"
)

// An order of the gap that is repeated after a restore may be decided the other way, since the restored file has older
// limits and balances. Its own keys are then unknown everywhere, and the customer would get both the goods and the money.

// mostOtherLines is how many lines of an order are looked up. An accepted order sends them all, and one is enough.
const mostOtherLines = 6

const sqlAwaitsComparing = `SELECT e.known_at FROM outbox, epochs AS e WHERE outbox.id = $1 AND (SELECT seq FROM orders WHERE order_id = outbox.aggregate_id) > e.seq AND ` + inGap + `
	AND NOT EXISTS (SELECT 1 FROM remarks AS r WHERE r.order_id = outbox.aggregate_id AND r.says = 'compared') ORDER BY e.id LIMIT 1`

// OtherDecision returns the tickets that the other decision would have made, if t is a line or the refund of an order of the
// gap and they are still to be looked up. They have no keys for the wire yet.
func (tx *Tx) OtherDecision(t outbox.Ticket) (others []outbox.Outgoing, err error) {
	if t.EffectType != outbox.TicketInventorySync && outbox.UsualKey(t.Key) != outbox.Key(outbox.LedgerRefund, t.AggregateID) {
		return nil, nil
	}
	var since int64
	due, err := tx.sql.Find(sqlAwaitsComparing, []any{t.ID}, &since)
	if err != nil {
		return nil, err
	}
	if !due {
		return nil, nil
	}
	o, _, err := tx.Order(t.AggregateID)
	if err != nil {
		return nil, err
	}
	if o.Compensating { // it has both its lines and its refund by right
		return nil, nil
	}
	own, err := tx.Outgoing(t.ID, "")
	if err != nil {
		return nil, err
	}
	add := func(ledgerType, payload string, sku ...string) {
		work := outbox.Work{AggregateID: o.OrderID, Payload: payload, EffectKey: outbox.Key(ledgerType, append([]string{o.OrderID}, sku...)...)}
		others = append(others, outbox.Outgoing{Work: work, LedgerType: ledgerType, CreatedAt: min(since, own.CreatedAt), SaleRefs: own.SaleRefs, Shop: own.Shop})
	}
	if o.Decision == outbox.LedgerInventory {
		if !o.Unpaid || o.Deposit != "" {
			add(outbox.LedgerRefund, RefundPayload(cmp.Or(o.Deposit, o.Amount), o.Currency))
		}
		return others, nil
	}
	var lines []PartLine
	_ = json.Unmarshal(o.LineItems, &lines) // lines that can't be read have not gone out
	for _, l := range lines[:min(len(lines), mostOtherLines)] {
		payload, _ := json.Marshal(l) // it was read from JSON
		add(outbox.LedgerInventory, string(payload), l.SKU)
	}
	return others, nil
}

// Compared notes that the keys of an order's other decision were looked up, and holds the order if it needs a person.
func (tx *Tx) Compared(orderID string, needsPerson bool) error {
	b, err := ReadBook(tx, orderID)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(b.Rows.Remarks, func(r book.Remark) bool { return r.Says == book.Compared }) {
		return nil
	}
	if err := tx.Remark(orderID, book.Remark{Says: book.Compared}); err != nil {
		return err
	}
	if !needsPerson {
		return nil
	}
	return tx.Remark(orderID, book.Remark{Says: book.Held, Word: string(book.OtherDecision)})
}
