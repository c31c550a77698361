package model

import (
	"strconv"

	"comanda/schema/book"
)

// record is a refund as the shop has it.
type record struct {
	id      string
	amount  int
	date    int64
	madeAt  int64     // the true time
	of      *payout   // nil if the status "Refunded" has made it
	covers  []*payout // of such a record: the money that had gone back without one
	deleted bool

	heard   int64 // its first row under its own id
	named   bool  // one of its rows had the gateway's id or our key
	missing bool  // a newer list than any that had it has arrived without it
	listed  int   // the newest version of the order that has arrived with it
}

func (r *record) String() string { return "record " + r.id + " of " + strconv.Itoa(r.amount) }

// madeByShop reports whether the shop had the gateway make a refund, and so has a record of it from the start.
func (w *world) madeByShop(p *payout) bool {
	return p.way == inShopAdmin || (p.isOurs() && w.throughShop)
}

func (w *world) recordedSum() (sum int) {
	for _, r := range w.records {
		if !r.deleted {
			sum += r.amount
		}
	}
	return sum
}

// mayRecord reports whether money can still get a record. A shop takes none beyond the order's total.
func (w *world) mayRecord(p *payout) bool {
	if p.record != nil || p.way == byDispute || !p.stands() {
		return false
	}
	if w.plugIn == copiesNothing && p.atGateway() {
		return false
	}
	return w.recordedSum()+p.amount <= w.total
}

func (w *world) addRecord(amount int) *record {
	r := &record{id: strconv.Itoa(71 + len(w.records)), amount: amount, date: w.shopDate(), madeAt: w.now}
	w.records = append(w.records, r)
	return r
}

func (w *world) record(p *payout) {
	p.record = w.addRecord(p.amount)
	p.record.of = p
	w.tell("The shop makes %v, for %v.", p.record, p)
	w.postShopNews()
}

// recordAtOnce makes the record that comes with a payout, if there is one.
func (w *world) recordAtOnce(p *payout, s step) {
	if w.madeByShop(p) || (s.recorded && w.mayRecord(p)) {
		w.record(p)
	}
}

func (w *world) recordLater(s step) bool {
	p := pick(w.payouts, s.which, w.mayRecord)
	if p == nil {
		return false
	}
	w.record(p)
	return true
}

// markRefunded sets the order's status to "Refunded", which makes a record of all that has none and moves no money. The
// staff do it once all the money has gone back or is promised.
func (w *world) markRefunded(step) bool {
	rest := w.total - w.recordedSum()
	back := w.sum(func(p *payout) bool { return p.stands() && p.way != byDispute })
	if rest <= 0 || (back < w.total && w.promised() < w.total) {
		return false
	}
	r := w.addRecord(rest)
	for _, p := range w.payouts {
		isUnrecorded := p.record == nil && p.stands() && p.way != byDispute
		if isUnrecorded && p.amount <= rest {
			p.record, r.covers = r, append(r.covers, p)
			rest -= p.amount
		}
	}
	// The record claims money that has not gone back, or is no sum of whole payouts, or is a copy at a source that is said
	// to make none.
	if back != w.total || rest != 0 || w.plugIn == copiesNothing {
		w.ordinary, w.falseStatus = false, true
	}
	// A deleted record still counts, by the design, so the records then come to more than the total.
	w.falseStatus = w.falseStatus || w.anyDeleted
	w.tell("The staff set the order to Refunded, which makes %v.", r)
	w.postShopNews()
	return true
}

// mayDelete leaves out the shops that give both sums and records. There a deletion hides a new record from any reader.
func (w *world) mayDelete(r *record) bool {
	return r != nil && !r.deleted && !(w.sums && w.readable)
}

func (w *world) delete(r *record) {
	r.deleted, w.ordinary, w.anyDeleted = true, false, true
	w.tell("The shop deletes %v.", r)
	w.postShopNews()
}

func (w *world) deleteRecord(s step) bool {
	r := pick(w.records, s.which, w.mayDelete)
	if r == nil {
		return false
	}
	w.delete(r)
	return true
}

func (w *world) lowerTotal(step) bool {
	if w.newTotal != 0 {
		return false
	}
	w.newTotal = w.total - 300
	w.tell("The staff lower the order's total to %d, and give nothing back.", w.newTotal)
	w.remark(book.Remark{Says: book.NewTotal, Amount: amountOf(w.newTotal)})
	return true
}

func (w *world) cancel(s step) bool {
	if w.cancelled || s.how%2 != 0 {
		return false
	}
	w.cancelled, w.ordinary = true, false
	w.tell("The shop cancels the order, and says nothing of its money.")
	w.remark(book.Remark{Says: book.Cancelled})
	return true
}

func (w *world) postShopNews() {
	w.version++
	w.changedAt = w.shopDate()
	if w.sums {
		w.mail = append(w.mail, w.shopSum())
	} else {
		w.mail = append(w.mail, w.shopRecords("the shop's webhook", false))
	}
}

func (w *world) shopSum() *report {
	sum := row{teller: book.Shop, state: book.Reported, isSum: true, amount: w.recordedSum()}
	for _, r := range w.records {
		if !r.deleted {
			sum.inSum = append(sum.inSum, r)
		}
	}
	return &report{kind: "the shop's webhook", madeAt: w.now, rows: []row{sum}}
}

// shopRecords is the order with all its records. The shop's list says more of each than its webhook does.
func (w *world) shopRecords(kind string, isList bool) *report {
	all := &report{kind: kind, madeAt: w.now, complete: !isList, version: w.version, changedAt: w.changedAt}
	for _, r := range w.records {
		if !r.deleted {
			all.rows = append(all.rows, w.recordRow(r, isList))
		}
	}
	return all
}

func (w *world) recordRow(r *record, isList bool) row {
	one := row{teller: book.Shop, state: book.Reported, of: r.of, record: r, amount: r.amount, date: r.date}
	if r.of == nil {
		return one
	}
	one.goods = w.recordedGoods(r.of)
	if w.plugIn == copiesNamed || (w.plugIn == namesInListAlone && isList) {
		one.gatewayID = r.of.gatewayID
	}
	if w.madeByShop(r.of) {
		one.wireKey = r.of.wireKey
		if isList {
			one.state = book.Done
		}
	}
	return one
}
