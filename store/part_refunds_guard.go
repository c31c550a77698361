package store

import (
	"errors"
	"slices"
)

// weigh returns the account behind a part refund, or behind the refund of an order that was taken back, and whether the
// order's money does not cover the ticket. Any other ticket has an empty account.
func (tx *Tx) weigh(t Ticket) (g GivenBack, exceeds bool, err error) {
	part, rest := t.EffectType == TicketPartRefund, false
	if t.EffectType == TicketIssueRefund {
		rest, err = tx.Compensating(t.AggregateID)
	}
	if !part && !rest {
		return g, false, err
	}
	if g, err = tx.GivenBackOf(t.AggregateID); errors.Is(err, ErrNotFound) {
		return g, true, nil
	}
	asked := rest || slices.ContainsFunc(g.Parts, func(p Part) bool { return p.Key == t.Key && p.Counts() })
	return g, !asked || g.TooMuch(), err
}

// By operator_log_subject.
const sqlRetriedSinceReport = `SELECT 1 FROM operator_log WHERE subject = $1 AND action = '` + actionRetried + `'
	AND seq > (SELECT s.seq FROM sales AS s WHERE s.order_id = $2)`

// A ticket that is younger than an epoch which its order is older than, and that no person has sent since.
const sqlPartAfterGap = `SELECT 1 FROM attempts AS a WHERE a.ticket_id = $1 AND ` + isPresumed + `
	AND EXISTS (SELECT 1 FROM epochs AS e, outbox AS t WHERE t.id = $1 AND e.seq < t.seq)
	AND NOT EXISTS (SELECT 1 FROM operator_log AS l WHERE l.subject = $2 AND l.action = '` + actionRetried + `' AND l.seq > a.seq)
	AND a.id = (SELECT min(b.id) FROM attempts AS b WHERE b.ticket_id = $1 AND b.claim_token = 'epoch')`

// HoldRefund is asked in the transaction that begins a send. It says why a refund needs a person first, or returns "".
func (tx *Tx) HoldRefund(t Ticket) (why string, err error) {
	g, exceeds, err := tx.weigh(t)
	if err != nil || exceeds {
		return "nothing was sent: it " + sentences[moreThanPaid], err
	}
	if len(g.Parts) > 0 && g.Doubtful("0") {
		if checked, err := tx.find(sqlRetriedSinceReport, []any{TicketSubject(t.ID), t.AggregateID}, new(int64)); err != nil || !checked {
			return "nothing was sent: this money may have been returned outside comanda: check the payment's refunds at the gateway, then send it again", err
		}
	}
	if t.EffectType != TicketPartRefund {
		return "", nil
	}
	if unsure, err := tx.find(sqlPartAfterGap, []any{t.ID, TicketSubject(t.ID)}, new(int64)); err != nil || !unsure {
		return "", err
	}
	return "nothing was sent: this file was restored or copied, and may have forgotten other parts of this order: check the payment's refunds at the gateway, then send it again", nil
}

// By outbox_order_id and the primary key of pruned_tickets.
const sqlOtherRefundsReceipt = `SELECT 1 FROM outbox AS t WHERE t.aggregate_id = $1 AND t.idempotency_key <> $2 AND ` + isRefundType + `
	AND EXISTS (SELECT 1 FROM attempts AS a WHERE a.ticket_id = t.id AND a.receipt = $3)
	UNION ALL SELECT 1 FROM pruned_tickets WHERE order_id = $1 AND effect_key <> $2 AND length(refund) > 0 AND receipt || '' = $3`

// OfAnotherRefund reports whether a gateway has given a receipt for another refund of a ticket's order.
func (tx *Tx) OfAnotherRefund(t Ticket, receipt string) (bool, error) {
	if receipt == "" || !IsRefund(t.EffectType) {
		return false, nil
	}
	return tx.find(sqlOtherRefundsReceipt, []any{t.AggregateID, t.Key, receipt}, new(int64))
}
