package store

import (
	"errors"
	"slices"
)

// partOf returns the part behind a ticket, and the account of its order.
func (tx *Tx) partOf(t Ticket) (p Part, g GivenBack, found bool, err error) {
	if g, err = tx.GivenBackOf(t.AggregateID); errors.Is(err, ErrNotFound) {
		return p, g, false, nil
	}
	i := slices.IndexFunc(g.Parts, func(p Part) bool { return p.Key == t.Key })
	if i < 0 {
		return p, g, false, err
	}
	return g.Parts[i], g, true, err
}

// exceedsPaid reports whether a part refund's ticket is not covered by its order's money.
func (tx *Tx) exceedsPaid(t Ticket) (bool, error) {
	if t.EffectType != TicketPartRefund {
		return false, nil
	}
	p, g, found, err := tx.partOf(t)
	return !found || !p.Counts() || g.TooMuch(), err
}

// A ticket that is younger than an epoch which its order is older than, and that no person has sent since.
const sqlPartAfterGap = `SELECT 1 FROM attempts AS a WHERE a.ticket_id = $1 AND ` + isPresumed + `
	AND EXISTS (SELECT 1 FROM epochs AS e, outbox AS t WHERE t.id = $1 AND e.seq < t.seq)
	AND NOT EXISTS (SELECT 1 FROM operator_log AS l WHERE l.subject = $2 AND l.action = '` + actionRetried + `' AND l.seq > a.seq)
	AND a.id = (SELECT min(b.id) FROM attempts AS b WHERE b.ticket_id = $1 AND b.claim_token = 'epoch')`

// HoldPart is asked in the transaction that begins a send. It says why a part refund needs a person first, or returns "".
func (tx *Tx) HoldPart(t Ticket) (why string, err error) {
	if t.EffectType != TicketPartRefund {
		return "", nil
	}
	if over, err := tx.exceedsPaid(t); err != nil || over {
		return "nothing was sent: it " + sentences[moreThanPaid], err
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
