package shop

import (
	"fmt"

	"comanda/schema/book"
	"comanda/store/db"
	"comanda/store/operator"
	"comanda/store/outbox"
)

// An undo never sends anything: it puts an item back among those that need a person.

// Whether order $1 has moved on since seq $2: a word of its shop, or pruning.
const sqlMovedOn = `SELECT 1 FROM deliveries WHERE order_id = $1 AND order_id <> '' AND seq > $2 AND state <> 'closed'
	UNION ALL SELECT 1 FROM deliveries WHERE payment_id = (SELECT payment_id FROM sales WHERE order_id = $1) AND payment_id <> '' AND seq > $2 AND state <> 'closed'
	UNION ALL SELECT 1 FROM pruned_orders WHERE order_id = $1 LIMIT 1`

func (h actHooks) ChangedSince(orderID string, seq int64) (bool, error) {
	return h.tx.sql.Find(sqlMovedOn, []any{orderID, seq}, new(int64))
}

func (actHooks) IsOfRule(t outbox.Ticket) bool { return momentOf(t) != "" }

// undoInBook has a discarded refund's return stand again, or strikes the note that it was paid by hand.
func (tx *Tx) undoInBook(t outbox.Ticket) error {
	if err := tx.endedTicketChanged(t.ID); err != nil {
		return err
	}
	if !outbox.IsRefund(t.EffectType) {
		return nil
	}
	tx.touch(t.AggregateID)
	if t.Status == outbox.StatusDiscarded {
		return tx.setPromise(t.AggregateID, t.Key, book.Stands)
	}
	return tx.strikePayers(t, book.Person)
}

// backInTurn has the unfinished handovers before and behind an ended one wait as they did before it ended.
func (tx *Tx) backInTurn(t outbox.Ticket) error {
	if outbox.MovesOrder(t.EffectType) || momentOf(t) == "" {
		return nil
	}
	rules, err := tx.orderRules()
	if err != nil {
		return err
	}
	open, err := db.Collect(tx.sql, sqlOpenHandovers, []any{t.AggregateID}, outbox.ScanTicket)
	if err != nil {
		return err
	}
	for _, o := range open {
		if o.ID == t.ID || !rules.related(o.EffectType, t.EffectType) {
			continue
		}
		if err := outbox.PutTurn(tx.outboxTx, max(o.ID, t.ID), min(o.ID, t.ID)); err != nil {
			return err
		}
	}
	return nil
}

const sqlHoldAgain = `UPDATE deliveries SET state = 'held', reason = $2 WHERE order_id = $1 AND order_id <> '' AND state = 'closed' AND seq = $3 + 1`

// ReopenSale has an order wait again that a person closed at seq. False means that it is too late.
func (tx *Tx) ReopenSale(orderID string, seq int64, who string) (bool, error) {
	s, _, err := tx.Sale(orderID)
	if err != nil {
		return false, err
	}
	if s.State != SaleClosed || s.Seq != seq {
		return false, nil
	}
	moved, err := operator.MovedOn(Operator(tx.outboxTx), orderID, seq, *s.SettledAt)
	if err != nil {
		return false, err
	}
	if moved {
		return false, nil
	}
	if _, err := tx.sql.Exec(sqlHoldAgain, orderID, s.Cause, seq); err != nil {
		return false, err
	}
	s.State = SaleHeld
	if err := tx.PutSale(s); err != nil {
		return false, err
	}
	return true, tx.Log(who, "order reopened", orderID, "")
}

const sqlReopenRefused = `UPDATE refused_bodies SET dismissed = 0 WHERE id = $1 AND dismissed = 1`

// ReopenRefused undoes DismissRefused.
func (tx *Tx) ReopenRefused(id int64, who string) (bool, error) {
	n, err := tx.sql.Exec(sqlReopenRefused, id)
	if err != nil {
		return false, err
	}
	if n == 0 {
		return false, nil
	}
	return true, tx.Log(who, "refusal reopened", fmt.Sprintf("refused body %d", id), "")
}

// The deliveries of a closed order have no reason.
const sqlReopenDelivery = `UPDATE deliveries SET state = 'aside' WHERE id = $1 AND state = 'closed' AND reason <> '' AND has_body = 1`

// ReopenDelivery undoes CloseDelivery, as long as the body is kept.
func (tx *Tx) ReopenDelivery(id int64, who string) (bool, error) {
	n, err := tx.sql.Exec(sqlReopenDelivery, id)
	if err != nil {
		return false, err
	}
	if n == 0 {
		return false, nil
	}
	return true, tx.Log(who, "delivery reopened", fmt.Sprintf("delivery %d", id), "")
}
