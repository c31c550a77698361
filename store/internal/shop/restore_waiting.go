package shop

import (
	"comanda/store/internal/backup"
	"comanda/store/internal/engine"
	"comanda/store/internal/outbox"
)

// A look-up says whether a refund was sent, not whether it is still wanted: in the gap it may have been paid in cash, or
// given up. So while an epoch is open, a refund of the gap that its gateway does not know waits in review.

// AwaitsCatchUp is the detail of such a refund.
const AwaitsCatchUp = nothingSent + "this file was restored, and the gateway does not know this refund. If it was paid another way or given up since, settle it; " +
	"otherwise it goes out with `comanda restore --caught-up`"

// sqlAwaitsCatchUp finds the presumed send of a refund in an open epoch, unless a person has had it sent since. To retry a
// pending ticket without a confirmation only makes it due.
const sqlAwaitsCatchUp = `SELECT 1 FROM epochs AS e WHERE e.caught_up_seq IS NULL
	AND EXISTS (SELECT 1 FROM attempts WHERE ticket_id = $1 AND ` + outbox.IsPresumed + ` AND seq > e.seq)
	AND NOT EXISTS (SELECT 1 FROM operator_log AS l WHERE l.subject = $2 AND l.action = '` + actionRetried + `' AND l.seq > e.seq
		AND (substr(l.detail, 1, 11) <> 'was pending' OR instr(l.detail, ' (send again)') > 0))`

// sqlPartAfterGap finds a part refund that was entered after a restore, for an order from before it, and that no person
// has sent since.
const sqlPartAfterGap = `SELECT 1 FROM attempts AS a WHERE a.ticket_id = $1 AND ` + outbox.IsPresumed + `
	AND EXISTS (SELECT 1 FROM epochs AS e, outbox AS t WHERE t.id = $1 AND e.seq < t.seq)
	AND NOT EXISTS (SELECT 1 FROM operator_log AS l WHERE l.subject = $2 AND l.action = '` + actionRetried + `' AND l.seq > a.seq)
	AND a.id = (SELECT min(b.id) FROM attempts AS b WHERE b.ticket_id = $1 AND b.claim_token = 'epoch')`

const partAfterGap = nothingSent + "this file was restored or copied, and may have forgotten other parts of this order: check the payment's refunds at the gateway, then send it again"

// gateOfGap says why a refund that its order's book lets go must wait all the same, or returns "".
func (tx *Tx) gateOfGap(t outbox.Ticket) (string, error) {
	if e, err := tx.Epoch(); err != nil || e.Number == 0 {
		return "", err
	}
	if closed, err := tx.closedBefore(t.AggregateID); err != nil || len(closed[t.Key]) > 0 {
		return closedBeforeDetail, err
	}
	args := []any{t.ID, outbox.TicketSubject(t.ID)}
	if t.EffectType == outbox.TicketPartRefund {
		if unsure, err := tx.sql.Find(sqlPartAfterGap, args, new(int64)); err != nil || unsure {
			return partAfterGap, err
		}
	}
	if waits, err := tx.sql.Find(sqlAwaitsCatchUp, args, new(int64)); err != nil || waits {
		return AwaitsCatchUp, err
	}
	return "", nil
}

// stopForGap ends the claim of a refund that gateOfGap has refused. A person may have caught up since.
func (tx *Tx) stopForGap(token string, t outbox.Ticket) (bool, error) {
	why, err := tx.gateOfGap(t)
	if err != nil {
		return false, err
	}
	if why == AwaitsCatchUp {
		return tx.Park(token, t.ID, why)
	}
	if n, err := tx.Release(token, []int64{t.ID}); err != nil || n == 0 {
		return false, err
	}
	return true, tx.closeAgain(t.AggregateID)
}

// By outbox_review.
const (
	isAwaiting = `status = 'review' AND ` + outbox.IsRefundType + ` AND detail = $1`
	// SQLAwaitingTicket is the query of Tx.AwaitingCatchUp.
	SQLAwaitingTicket = `SELECT id, aggregate_id, idempotency_key, coalesce(payload, '') FROM outbox WHERE ` + isAwaiting + ` ORDER BY id`
	sqlEndAwaiting    = `UPDATE outbox SET status = 'pending', due_at = 0, failures = 0, lookups = 0, detail = '', ended_seq = $2 WHERE ` + isAwaiting
)

// AwaitingCatchUp lists the refunds that CatchUp lets go.
func (tx *Tx) AwaitingCatchUp() (backup.GapRefunds, error) {
	all, err := engine.Collect(tx.sql, SQLAwaitingTicket, []any{AwaitsCatchUp}, func(scan func(...any) error, r *backup.GapRefund) error {
		var payload string
		err := scan(&r.TicketID, &r.OrderID, &r.Key, &payload)
		r.Amount, r.Currency = RefundMoney(payload)
		return err
	})
	return append(backup.GapRefunds{}, all...), err
}

// CatchUp notes that orders without a time which come from now on are new, and lets the refunds of AwaitingCatchUp go.
// It reports whether that changes anything. It returns ErrRefused before the copy's first start, when no sender can have repeated an order.
func (tx *Tx) CatchUp(who string) (bool, error) {
	epochs, err := outbox.CloseEpochs(tx.outboxTx)
	if err != nil {
		return false, err
	}
	waiting, err := tx.AwaitingCatchUp()
	if err != nil || epochs == 0 && len(waiting) == 0 {
		return false, err
	}
	var detail string
	if len(waiting) > 0 {
		detail = "lets go " + waiting.Total()
	}
	if err := tx.Log(who, "epoch caught up", "", detail); err != nil {
		return false, err
	}
	return true, tx.endAwaiting()
}

// endAwaiting puts those refunds back on the rail. Each still has to pass the gate.
func (tx *Tx) endAwaiting() error {
	all, err := tx.AwaitingCatchUp()
	if err != nil || len(all) == 0 {
		return err
	}
	for _, r := range all {
		tx.touch(r.OrderID)
	}
	seq, err := tx.sql.Seq()
	if err == nil {
		_, err = tx.sql.Exec(sqlEndAwaiting, AwaitsCatchUp, seq)
	}
	outbox.MadeDue(tx.outboxTx)
	return err
}
