package operator

import (
	"comanda/store/outbox"
	"comanda/store/runs"
)

// undoWithin is how long an act can be undone, in milliseconds.
const undoWithin = 15 * 60 * 1000

// Whether aggregate $1 has moved on since seq $2: a ticket, an act, or a restore of the file.
const sqlMovedOn = `SELECT 1 FROM outbox WHERE aggregate_id = $1 AND seq > $2
	UNION ALL SELECT 1 FROM operator_log WHERE subject = $1 AND seq > $2
	UNION ALL SELECT 1 FROM epochs WHERE seq > $2 LIMIT 1`

// MovedOn reports whether it is too late to undo an act on an aggregate. at is the act's time in Unix milliseconds.
func MovedOn(tx *Tx, aggregateID string, seq, at int64) (bool, error) {
	if tx.outbox.Now()-at > undoWithin {
		return true, nil
	}
	var inOutbox, inShop bool
	err := tx.sql.Together(
		func() (err error) {
			inOutbox, err = tx.sql.Find(sqlMovedOn, []any{aggregateID, seq}, new(int64))
			return err
		},
		func() (err error) { inShop, err = tx.hooks.ChangedSince(aggregateID, seq); return err })
	return inOutbox || inShop, err
}

// actToUndo returns a ticket's last act, and whether neither the ticket nor its aggregate has moved on since.
func (tx *Tx) actToUndo(s outbox.ActionFacts, seen string) (last outbox.OperatorAction, undoable bool, err error) {
	last, err = outbox.LastOnTicket(tx.outbox, s.Ticket.ID)
	if err != nil {
		return last, false, err
	}
	if !s.MayUndo(last, seen) {
		return last, false, nil
	}
	var moved, pruned, isDismissed bool
	err = tx.outbox.Together(
		func() (err error) { moved, err = MovedOn(tx, s.Ticket.AggregateID, last.Seq, last.At); return err },
		func() (err error) {
			isDismissed, err = runs.KeepsDismissedRun(runs.In(tx.outbox), s.Ticket)
			return err
		},
		func() (err error) { _, pruned, err = outbox.PrunedByKey(tx.outbox, s.Ticket.Key); return err })
	return last, !moved && !pruned && !isDismissed, err
}

func (tx *Tx) undo(t outbox.Ticket, last outbox.OperatorAction, a TicketAction) error {
	line := outbox.OperatorAction{Who: a.Who, Code: outbox.LogUndone, Subject: outbox.TicketSubject(t.ID), Detail: "was " + t.Status, Args: outbox.Says("was", "status", t.Status)}
	if err := tx.outbox.LogAct(line); err != nil {
		return err
	}
	return tx.move(outbox.LogUndone, t, a, func() error { return tx.putBack(t, last) })
}

// Warns in the detail of ticket $1, which ended at seq $2, if a ticket that would have waited for it was claimed since.
// A later ticket has a higher id or a higher seq: on PostgreSQL neither alone follows the commits.
const sqlOvertaken = `UPDATE outbox SET ` + outbox.SetOvertaken + ` WHERE id = $1 AND EXISTS (
	SELECT 1 FROM outbox AS later WHERE aggregate_id = outbox.aggregate_id AND (id > $1 OR seq > outbox.seq) AND claimed_seq > $2
	AND (status || '' IN ('done', 'processing') OR EXISTS (SELECT 1 FROM attempts WHERE ticket_id = later.id AND ` + outbox.IsUnknown + `))
	AND (outbox.left_place > 0 AND +effect_type IN (SELECT effect_type FROM ordered_types) OR $3 AND ` + outbox.OfRule + `))`

// putBack gives a ticket the state and the place in line that it had before its last act.
func (tx *Tx) putBack(t outbox.Ticket, last outbox.OperatorAction) error {
	if err := outbox.Undo(tx.outbox, t, last); err != nil {
		return err
	}
	if outbox.MovesOrder(t.EffectType) { // those stand in no line
		return nil
	}
	if err := outbox.Rejoin(tx.outbox, t.ID); err != nil {
		return err
	}
	return tx.sql.Do(outbox.Fill(tx.outbox, sqlOvertaken), t.ID, t.EndedSeq, tx.hooks.IsOfRule(t))
}
