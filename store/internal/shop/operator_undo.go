package shop

import (
	"cmp"
	"fmt"
	"strings"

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

// undoable maps the actions that can be undone to the state that they leave a ticket in.
var undoable = map[string]string{actionRetried: "pending", actionDiscarded: "discarded", actionByHand: "done"}

// beforeAct returns the state and detail that an undo gives a ticket; status is "" if it is too late. The undo names the
// act's reason and reference, and the version that the act left.
func (tx *Tx) beforeAct(s ticketFacts, a TicketAct) (status, detail string, err error) {
	t := s.ticket
	last, err := tx.lastAct(t.ID)
	if err != nil || a.Seen != t.Version() || t.ClaimedSeq > last.Seq || undoable[last.Action] != t.Status {
		return "", "", err
	}
	if s.unknown || t.AcceptedAt != nil || s.inLedger != (t.Status == outbox.StatusDone) || s.takenBack() {
		return "", "", nil
	}
	if moved, err := tx.movedOn(t.AggregateID, last.Seq, last.At); err != nil || moved {
		return "", "", err
	}
	was, same := strings.CutSuffix(last.Detail, TicketAct{Reason: a.Reason, Reference: a.Reference}.remarks())
	status, detail, _ = strings.Cut(strings.TrimPrefix(was, "was "), ": ")
	switch {
	case !same || (last.Action == actionRetried && status != "dead"): // "send again" has closed doubts for good
		return "", "", nil
	case status == "pending":
		return "dead", "a person discarded it and undid that: retry it to have it go out", nil
	}
	return status, detail, nil
}

func (s ticketFacts) againstUndo() Objection {
	if s.undoneTo == "" {
		return pastUndoing
	}
	return ""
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

func (tx *Tx) undo(t outbox.Ticket, a TicketAct) error {
	s, err := tx.ticketFacts(t.ID)
	if err != nil {
		return err
	}
	status, detail, err := tx.beforeAct(s, a)
	if err != nil {
		return err
	}
	if err := tx.Log(a.Who, "ticket act undone", outbox.TicketSubject(t.ID), "was "+t.Status); err != nil {
		return err
	}
	if err := tx.endedTicketChanged(t.ID); err != nil {
		return err
	}
	if err := tx.undoInBook(t); err != nil {
		return err
	}
	if _, err := tx.sql.Exec(SQLUnledger, t.ID); err != nil {
		return err
	}
	seq, err := tx.sql.Seq()
	if err != nil {
		return err
	}
	var ended any
	if status == "dead" {
		ended = tx.Now()
	}
	if _, err = tx.sql.Exec(sqlEndByOperator, t.ID, t.Status, status, ended, detail, seq); err != nil || outbox.MovesOrder(t.EffectType) {
		return err
	}
	return tx.backInTurn(t)
}

const overtaken = "a later ticket may have gone out before this one; "

// Warns in the detail of ticket $1, which ended at seq $2, if a ticket that would have waited for it was claimed since.
// A later ticket has a higher id or a higher seq: on PostgreSQL neither alone follows the commits.
const sqlOvertaken = `UPDATE outbox SET detail = '` + overtaken + `' || replace(detail, '` + overtaken + `', '') WHERE id = $1 AND EXISTS (
	SELECT 1 FROM outbox AS later WHERE aggregate_id = outbox.aggregate_id AND (id > $1 OR seq > outbox.seq) AND claimed_seq > $2
	AND (status || '' IN ('done', 'processing') OR EXISTS (SELECT 1 FROM attempts WHERE ticket_id = later.id AND ` + outbox.IsUnknown + `))
	AND (outbox.left_place > 0 AND +effect_type IN (SELECT effect_type FROM ordered_types) OR $3 AND ` + IsHandover + `))`

// backInTurn has the unfinished tickets before and behind an ended one wait as they did before it ended.
func (tx *Tx) backInTurn(t outbox.Ticket) error {
	handsOn := momentOf(t) != ""
	if err := cmp.Or(outbox.Rejoin(tx.outboxTx, t.ID), tx.sql.Do(sqlOvertaken, t.ID, t.EndedSeq, handsOn)); err != nil || !handsOn {
		return err
	}
	rules, err := tx.orderRules()
	if err != nil {
		return err
	}
	open, err := engine.Collect(tx.sql, sqlOpenHandovers, []any{t.AggregateID}, outbox.ScanTicket)
	for _, o := range open {
		if err == nil && o.ID != t.ID && rules.related(o.EffectType, t.EffectType) {
			err = outbox.PutTurn(tx.outboxTx, max(o.ID, t.ID), min(o.ID, t.ID))
		}
	}
	return err
}

const sqlHoldAgain = `UPDATE deliveries SET state = 'held', reason = $2 WHERE order_id = $1 AND order_id <> '' AND state = 'closed' AND seq = $3 + 1`

// ReopenSale has an order wait again that a person closed at seq. False means that it is too late.
func (tx *Tx) ReopenSale(orderID string, seq int64, who string) (bool, error) {
	s, _, err := tx.Sale(orderID)
	if err != nil || s.State != SaleClosed || s.Seq != seq {
		return false, err
	}
	if moved, err := tx.movedOn(orderID, seq, *s.SettledAt); err != nil || moved {
		return false, err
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
	if n, err := tx.sql.Exec(sqlReopenRefused, id); err != nil || n == 0 {
		return false, err
	}
	return true, tx.Log(who, "refusal reopened", fmt.Sprintf("refused body %d", id), "")
}

// The deliveries of a closed order have no reason.
const sqlReopenDelivery = `UPDATE deliveries SET state = 'aside' WHERE id = $1 AND state = 'closed' AND reason <> '' AND has_body = 1`

// ReopenDelivery undoes CloseDelivery, as long as the body is kept.
func (tx *Tx) ReopenDelivery(id int64, who string) (bool, error) {
	if n, err := tx.sql.Exec(sqlReopenDelivery, id); err != nil || n == 0 {
		return false, err
	}
	return true, tx.Log(who, "delivery reopened", fmt.Sprintf("delivery %d", id), "")
}
