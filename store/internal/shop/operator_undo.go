package shop

import (
	"fmt"

	"comanda/schema/book"
	"comanda/store/internal/engine"
	"comanda/store/internal/outbox"
)

// An undo never sends anything: it puts an item back among those that need a person.

// undoWithin is how long an act on a ticket or a held order can be undone, in milliseconds.
const undoWithin = 15 * 60 * 1000

// Whether order $1 has moved on since seq $2: a ticket, an act, a word of its shop, pruning, or a restore of the file.
const sqlMovedOn = `SELECT 1 FROM outbox WHERE aggregate_id = $1 AND seq > $2
	UNION ALL SELECT 1 FROM deliveries WHERE order_id = $1 AND order_id <> '' AND seq > $2 AND state <> 'closed'
	UNION ALL SELECT 1 FROM deliveries WHERE payment_id = (SELECT payment_id FROM sales WHERE order_id = $1) AND payment_id <> '' AND seq > $2 AND state <> 'closed'
	UNION ALL SELECT 1 FROM operator_log WHERE subject = $1 AND seq > $2
	UNION ALL SELECT 1 FROM pruned_orders WHERE order_id = $1
	UNION ALL SELECT 1 FROM epochs WHERE seq > $2 LIMIT 1`

func (tx *Tx) movedOn(orderID string, seq, at int64) (bool, error) {
	if tx.Now()-at > undoWithin {
		return true, nil
	}
	return tx.sql.Find(sqlMovedOn, []any{orderID, seq}, new(int64))
}

// actToUndo returns a ticket's last act, and whether neither the ticket nor its order has moved on since.
func (tx *Tx) actToUndo(s ticketFacts, seen string) (last outbox.OperatorAct, undoable bool, err error) {
	last, err = outbox.LastOnTicket(tx.outboxTx, s.Ticket.ID)
	if err != nil {
		return last, false, err
	}
	if !s.MayUndo(last, seen) {
		return last, false, nil
	}
	var moved, pruned bool
	err = tx.Together(
		func() (err error) { moved, err = tx.movedOn(s.Ticket.AggregateID, last.Seq, last.At); return err },
		func() (err error) { _, pruned, err = outbox.PrunedByKey(tx.outboxTx, s.Ticket.Key); return err })
	return last, !moved && !pruned, err
}

// undoInBook has a discarded refund's return stand again, or strikes the note that it was paid by hand.
func (tx *Tx) undoInBook(t outbox.Ticket) error {
	if !outbox.IsRefund(t.EffectType) {
		return nil
	}
	tx.touch(t.AggregateID)
	if t.Status == outbox.StatusDiscarded {
		return tx.setPromise(t.AggregateID, t.Key, book.Stands)
	}
	return tx.strikePayers(t, book.Person)
}

func (tx *Tx) undo(t outbox.Ticket, last outbox.OperatorAct, who string) error {
	line := outbox.OperatorAct{Who: who, Code: outbox.LogUndone, Subject: outbox.TicketSubject(t.ID), Detail: "was " + t.Status, Args: outbox.Says("was", "status", t.Status)}
	if err := tx.LogAct(line); err != nil {
		return err
	}
	if err := tx.endedTicketChanged(t.ID); err != nil {
		return err
	}
	if err := tx.undoInBook(t); err != nil {
		return err
	}
	if err := outbox.Undo(tx.outboxTx, t, last); err != nil {
		return err
	}
	if outbox.MovesOrder(t.EffectType) { // those stand in no line
		return nil
	}
	return tx.backInTurn(t)
}

// Warns in the detail of ticket $1, which ended at seq $2, if a ticket that would have waited for it was claimed since.
// A later ticket has a higher id or a higher seq: on PostgreSQL neither alone follows the commits.
const sqlOvertaken = `UPDATE outbox SET ` + outbox.SetOvertaken + ` WHERE id = $1 AND EXISTS (
	SELECT 1 FROM outbox AS later WHERE aggregate_id = outbox.aggregate_id AND (id > $1 OR seq > outbox.seq) AND claimed_seq > $2
	AND (status || '' IN ('done', 'processing') OR EXISTS (SELECT 1 FROM attempts WHERE ticket_id = later.id AND ` + outbox.IsUnknown + `))
	AND (outbox.left_place > 0 AND +effect_type IN (SELECT effect_type FROM ordered_types) OR $3 AND ` + IsHandover + `))`

// backInTurn has the unfinished tickets before and behind an ended one wait as they did before it ended.
func (tx *Tx) backInTurn(t outbox.Ticket) error {
	if err := outbox.Rejoin(tx.outboxTx, t.ID); err != nil {
		return err
	}
	handsOn := momentOf(t) != ""
	if err := tx.sql.Do(sqlOvertaken, t.ID, t.EndedSeq, handsOn); err != nil {
		return err
	}
	if !handsOn {
		return nil
	}
	rules, err := tx.orderRules()
	if err != nil {
		return err
	}
	open, err := engine.Collect(tx.sql, sqlOpenHandovers, []any{t.AggregateID}, outbox.ScanTicket)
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
	moved, err := tx.movedOn(orderID, seq, *s.SettledAt)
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
