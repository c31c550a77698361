//go:build integration

package simulation

import (
	"slices"
	"time"
)

// The steps in which staff refund by a line in the web shop's admin. They do not restock.

const (
	mugsTotal  = mugs * mugPrice
	strangeSKU = "NOT-SOLD" // no order has it
)

// mugs is how many a record names.
func (rec *record) mugs() int {
	if rec.line.SKU != "MUG" {
		return 0
	}
	return rec.line.Quantity
}

func (o *order) refundedByLine() bool {
	return slices.ContainsFunc(o.records(), func(rec *record) bool { return rec.mugs() > 0 })
}

// mugsInRecords is how many mugs the records name that the program has read.
func (o *order) mugsInRecords() (pieces int) {
	for _, rec := range o.records() {
		if rec.shown {
			pieces += rec.mugs()
		}
	}
	return pieces
}

// backForMugs adds up the returns and records that name mugs. worth says how much of a return counts.
func (o *order) backForMugs(worth func(*promise) int) (pieces, amount int) {
	for _, p := range o.promises {
		if p.mugs+p.kept > 0 && worth(p) > 0 {
			pieces += p.mugs + p.kept
			amount += worth(p)
		}
	}
	for _, rec := range o.records() {
		if rec.mugs() > 0 && rec.money.stands() {
			pieces += rec.mugs()
			amount += rec.amount
		}
	}
	return pieces, amount
}

// paidFor leaves out a second payment of the same return, which has a rule of its own.
func (o *order) paidFor(p *promise) int {
	return min(p.amount, o.payment.back(func(r *payout) bool { return r.pays == p }))
}

// mugsOverpaid reports whether more mugs were paid back than sold, and for more than they cost.
func (o *order) mugsOverpaid() bool {
	pieces, amount := o.backForMugs(o.paidFor)
	return pieces > mugs && amount > mugsTotal
}

// mugsOverpromised reports whether that is so once every return is paid.
func (o *order) mugsOverpromised() bool {
	pieces, amount := o.backForMugs(func(p *promise) int { return p.amount })
	return pieces > mugs && amount > mugsTotal
}

// mayRefundByLine reports whether a web order's goods have left, and more than an amount is left to refund.
func (w *walk) mayRefundByLine(o *order, amount int) bool {
	if o.door != "woo" || !o.judged() || !o.taken || o.soldOut || o.cancelledAtShop() || o.refundedByLine() || !w.quiet(o) {
		return false
	}
	sale := o.payment.sale
	return amount < min(o.free(), sale.unrecorded())-sale.lowered
}

// orderWithAllMugs chooses such an order whose customer has every mug. A storm leaves few of them, so it may sell one.
func (w *walk) orderWithAllMugs(amount int) *order {
	if w.settings.noGateway {
		return nil
	}
	fits := func(o *order) bool { return o.mugsBack+o.mugsKept == 0 && w.mayRefundByLine(o, amount) }
	if w.order(fits) == nil && !w.down {
		w.orderAtOnce("woo")
		w.settle()
	}
	return w.order(fits)
}

func (w *walk) refundByLine(o *order, l line, amount int) {
	o.eventful = true
	r := o.payment.gateway.refund(o.payment, &payout{amount: amount, state: succeeded})
	w.shop.record(o.payment.sale, &record{amount: amount, money: r, named: o.payment.sale.names, sent: true, line: l})
	w.tell(o, "the shop's admin refunds %v for %d as %s", l, amount, r.id)
}

// refundMugsAgain has the staff pay a mug back in the program. A colleague then refunds the whole line at the shop, as far as
// the order's money goes.
func (w *walk) refundMugsAgain() bool {
	const again = price - mugPrice - 10
	o := w.orderWithAllMugs(mugPrice + again)
	if o == nil {
		return false
	}
	body := object{"id": w.newID("R"), "amount": decimal(mugPrice), "line_items": []line{{"MUG", 1}}, "restock": true}
	id := w.ask(o, "give back", o.path("/refunds"), body)
	if id == "" {
		return true
	}
	p := o.promise(id, mugPrice)
	p.mugs = 1
	o.mugsBack = 1
	w.settle()
	if o.lacks(p) == 0 && o.payment.holds() >= again {
		w.pass(w.upTo(time.Minute))
		w.refundByLine(o, line{"MUG", mugs}, again)
	}
	return true
}

// refundLineInParts names every mug twice, and stays within their price. That is harmless.
func (w *walk) refundLineInParts() bool {
	const part = 60
	o := w.orderWithAllMugs(2 * part)
	if o == nil {
		return false
	}
	for range 2 {
		w.refundByLine(o, line{"MUG", mugs}, part)
	}
	return true
}

// refundStrangeLine names no article of the order. That is harmless too.
func (w *walk) refundStrangeLine() bool {
	const amount = 40
	o := w.orderWithAllMugs(amount)
	if o != nil {
		w.refundByLine(o, line{strangeSKU, 1}, amount)
	}
	return o != nil
}
