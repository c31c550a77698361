package book

// askHeld parks the refund of an order that is held.
func (w *work) askHeld(p *Promised) *Question {
	h := w.hold(p.Key, p)
	if h.Seq == 0 {
		return nil
	}
	return &Question{Topic: AskHeld, Hold: Hold(h.Word), Amount: p.Money(), Answers: []Act{ActNo, ActGiveUp}, Text: holdText(h)}
}

// hold returns the remark for which a ticket waits, or an empty one. p is its return, or nil for goods.
//
// A payment is decided once: a second order that names the payment of 1,000 would get those 1,000, or their goods, again.
// An order that a stranger may have sent causes no real refund by itself.
func (w *work) hold(key string, p *Promised) Remark {
	for _, r := range w.Remarks {
		if r.Says != Held || !w.stillHolds(r, key) {
			continue
		}
		switch Hold(r.Word) {
		case SamePayment, OtherDecision:
			return r
		case Unsigned, Token:
			if p != nil && w.Order.RealRefunds && p.followsFromOrder() {
				return r
			}
		}
	}
	return Remark{}
}

// stillHolds reports whether a hold is on a ticket, and a person has released neither that ticket nor the whole order.
func (w *work) stillHolds(h Remark, key string) bool {
	if h.Seq < w.confirmed(key, AskHeld) {
		return false
	}
	if h.Return != "" {
		return h.Return == key
	}
	return h.Seq >= w.confirmed("", AskHeld)
}

// followsFromOrder reports whether an order's sender chose a return's amount. A person's own return needs no second person.
func (p *Promised) followsFromOrder() bool {
	return p.Cause == ForRefusal || p.Cause == ForTakingBack || p.Cause == ForReal
}

func holdText(h Remark) string {
	switch Hold(h.Word) {
	case SamePayment:
		if len(h.Names) > 0 {
			return "its payment is that of the order " + h.Names[0]
		}
		return "its payment is that of another order"
	case OtherDecision:
		return "before a restore or a failover this order was decided the other way: check what has gone out for it"
	case Unsigned:
		return "its order came unsigned from outside, so a stranger may have sent it"
	}
	return "its order came with a token whose refunds wait for a person"
}
