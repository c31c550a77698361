package fakestripe

import (
	"cmp"
	"time"
)

// refund is one of a Payment.
type refund struct {
	id        string
	payment   *Payment
	amount    int64
	metadata  Object
	created   time.Time
	hasFailed bool
}

func (r *refund) hasID(id string) bool { return r.id == id }

func (a *Account) createRefund(c Call) Response {
	id := paymentOf(c)
	p := find(a.payments, id)
	if p == nil {
		return missing("payment_intent", id)
	}
	amount, wrong := c.number("amount", 1, max(1, p.Received-p.Refunded))
	if wrong != nil {
		return *wrong
	}
	return a.refund(p, amount, members(c.Form, "metadata"))
}

func paymentOf(c Call) string { return cmp.Or(c.Form.Get("payment_intent"), c.Form.Get("charge")) }

func (a *Account) refund(p *Payment, amount int64, metadata Object) Response {
	left := p.Received - p.Refunded
	switch {
	case p.Status != succeeded:
		return invalid("", "This PaymentIntent has no successful charge to refund.")
	case p.isDisputed:
		return invalid("charge_disputed", "The charge %s is disputed, and can't be refunded.", p.chargeID)
	case left == 0:
		return invalid("charge_already_refunded", "The charge %s has already been refunded.", p.chargeID)
	case amount > left:
		return invalid("amount_too_large", "Only %d of the charge is left to refund.", left)
	}
	r := &refund{id: a.newID("re"), payment: p, amount: amount, metadata: metadata, created: a.opt.Now()}
	a.refunds = append(a.refunds, r)
	response := ok(r.show())
	if r.hasFailed = p.BouncesRefunds; !r.hasFailed {
		p.Refunded += amount
	}
	return response
}

func (a *Account) getRefund(c Call) Response {
	r := find(a.refunds, c.PathValue("id"))
	if r == nil {
		return missing("refund", c.PathValue("id"))
	}
	return ok(r.show())
}

func (a *Account) listRefunds(c Call) Response {
	of := paymentOf(c)
	return list(c, a.refunds, func(r *refund) Object {
		if of != "" && !r.payment.hasID(of) {
			return nil
		}
		return r.show()
	})
}

func (r *refund) show() Object {
	shown := Object{"object": "refund", "id": r.id, "status": succeeded, "amount": r.amount, "currency": r.payment.currency,
		"payment_intent": r.payment.ID, "charge": r.payment.chargeID, "created": r.created.Unix(), "metadata": r.metadata}
	if r.hasFailed {
		shown["status"], shown["failure_reason"] = "failed", "expired_or_canceled_card"
	}
	return shown
}
