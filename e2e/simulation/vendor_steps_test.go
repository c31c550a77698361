package simulation

// The steps in which a gateway or a bank changes its mind about money.

// payout chooses among the newest of the gateways' refunds and disputes.
func (w *walk) payout(fits func(*payout) bool) (*order, *payout) {
	fitting := func(o *order) []*payout {
		return those(o.payment.payouts, func(r *payout) bool { return r.id != "" && fits(r) })
	}
	o := w.order(func(o *order) bool { return len(fitting(o)) > 0 })
	if o == nil {
		return nil, nil
	}
	return o, oneOf(w, fitting(o)...)
}

func (w *walk) finish() bool {
	o, r := w.payout(func(r *payout) bool { return !r.dispute && r.state == pending })
	if o != nil {
		w.end(o, r, succeeded)
	}
	return o != nil
}

// fail leaves alone the refunds whose failure could reach the program in no way.
func (w *walk) fail() bool {
	o, r := w.payout(func(r *payout) bool {
		return !r.dispute && r.stands() && !r.payment.summed() && (r.payment.gateway.source != byMouth || r.key != "" && r.counted && !r.payment.order.pruned)
	})
	if o == nil {
		return false
	}
	if o.eventful = true; r.counted && o.standing == held && !o.stated { // the program has no book of it
		w.counts.add(string(goneAtOnce))
	} else if r.counted {
		o.mustAsk = r.id + " has failed"
	}
	if sale := o.payment.sale; !o.cancelled && (sale == nil || !sale.cancelled) {
		o.stopped = false // its money is left again
	}
	w.end(o, r, failed)
	return true
}

func (w *walk) end(o *order, r *payout, next state) {
	w.tell(o, "%s of %d is %s", r.id, r.amount, next)
	if r.dispute && !r.counted {
		o.mustAsk = "" // a dispute that the program hears of only when it is over
	}
	o.payment.gateway.end(r, next)
}

func (w *walk) dispute() bool {
	o := w.order(func(o *order) bool {
		return o.standing != held && o.account == nil && o.covered() > 0 && o.payment.gateway == w.stripe.gateway
	})
	if o == nil || w.settings.simulated {
		return false
	}
	amount := min(o.covered(), oneOf(w, 250, price))
	o.eventful, o.mustAsk = true, "a payment is disputed"
	w.tell(o, "the customer disputes %d", amount)
	w.stripe.openDispute(o.payment, amount)
	return true
}

func (w *walk) endDispute() bool {
	o, r := w.payout(func(r *payout) bool { return r.dispute && r.state == pending })
	if o != nil {
		w.end(o, r, oneOf(w, succeeded, failed))
	}
	return o != nil
}
