//go:build integration

package simulation

// The steps of an order that is paid on delivery: at the web shop by a card that the courier takes, or at the kiosk by
// one that is only authorised. No other step touches it before that.

func (o *order) uncollected() bool { return o.payment.sale != nil && o.payment.sale.collect }

// onItsWay chooses among the orders that are still to be paid.
func (w *walk) onItsWay(fits func(*order) bool) *order {
	return oneOf(w, those(w.orders, func(o *order) bool {
		return o.uncollected() && !o.twin && !o.payment.sale.cancelled && fits(o)
	})...)
}

// decidedOnItsWay is such an order that the program has accepted.
func (w *walk) decidedOnItsWay(fits func(*order) bool) *order {
	return w.onItsWay(func(o *order) bool { return o.judged() && o.arrived && o.delivers() && fits(o) })
}

func (w *walk) collect() bool {
	o := w.onItsWay(func(*order) bool { return true })
	if o == nil {
		return false
	}
	w.tell(o, "the shop collects %d", o.payment.charged)
	o.payment.sale.collect = false
	w.shop.change(o.payment.sale)
	return true
}

// partBeforeCollecting promises money that the shop does not have yet.
func (w *walk) partBeforeCollecting() bool {
	o := w.decidedOnItsWay(func(o *order) bool { return len(o.promises) == 0 })
	if o != nil {
		w.givePart(o)
	}
	return o != nil
}

// editBeforeCollecting takes the shipping off, so that less is collected.
func (w *walk) editBeforeCollecting() bool {
	o := w.decidedOnItsWay(func(o *order) bool { return o.door == "woo" && o.edited == 0 })
	if o != nil {
		o.eventful, o.edited, o.payment.charged = true, shipping, price-shipping
		w.tell(o, "the shop takes the shipping off before it is paid")
		w.shop.change(o.payment.sale)
	}
	return o != nil
}

// cancelBeforeCollecting leaves no money that could go back.
func (w *walk) cancelBeforeCollecting() bool {
	o := w.decidedOnItsWay(func(o *order) bool { return o.door == "woo" })
	if o != nil {
		o.eventful, o.payment.sale.cancelled, o.payment.charged = true, true, 0
		w.tell(o, "the shop cancels it before it is paid")
		w.shop.change(o.payment.sale)
	}
	return o != nil
}
