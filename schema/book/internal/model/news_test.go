package model

import (
	"fmt"
	"slices"
	"strings"

	"comanda/schema/book"
)

// report is a webhook or a list, as it was when the vendor made it.
type report struct {
	kind   string
	madeAt int64
	rows   []row

	complete  bool  // it has all of the shop's records
	version   int   // counts the order's changes at the shop
	changedAt int64 // by the shop's clock
}

// row is what a report says of one refund, beside the truth that comanda does not see.
type row struct {
	teller             book.Teller
	state              book.Progress
	amount             int
	date               int64
	gatewayID, wireKey string
	isSum, listed      bool
	goods              goods

	of     *payout
	record *record
	inSum  []*record
}

func (r row) hasName() bool { return r.gatewayID != "" || r.wireKey != "" }

// told is a row that comanda has booked.
type told struct {
	row
	moment
	tellsOf []*payout // the money that it is news of
	rise    int       // of a sum: above the one that had arrived before it
}

// deliver has any webhook arrive, for the first time or again.
func (w *world) deliver(s step) bool {
	if len(w.mail) == 0 {
		return false
	}
	w.hear(w.mail[len(w.mail)-1-s.which%len(w.mail)])
	return true
}

// hear books a report, and notes what comanda has now been told.
func (w *world) hear(r *report) {
	w.now += 10
	w.tell("comanda gets %v.", r)
	for _, one := range r.rows {
		w.settleByNews(one)
	}
	arrived, first := w.moment(), len(w.facts.Movements)
	rows := w.bookReport(r, arrived)
	w.run = append(w.run, arrival{r, arrived})
	for i, one := range rows {
		at := arrived
		at.seq = w.facts.Movements[first+i].Seq
		w.learn(told{row: one, moment: at})
	}
	if r.complete {
		w.learnOfMissing(r)
	}
}

func (w *world) learn(t told) {
	switch {
	case t.isSum:
		w.learnOfSum(&t)
	case t.of != nil:
		t.tellsOf = []*payout{t.of}
	default:
		t.tellsOf = t.record.covers
	}
	if t.record != nil {
		t.record.named = t.record.named || t.hasName()
		if t.record.heard == 0 {
			t.record.heard = t.seq
		}
	}
	if t.hasName() {
		w.learnByName(t.of, t.state, t.seq)
		t.of.keyed = t.of.keyed || t.wireKey != ""
	}
	for _, p := range t.tellsOf {
		if p.heard == 0 {
			p.heard = t.seq
		}
		if p.isOurs() && !w.tiesToTicket(t.row) {
			w.learnOfNamelessEcho(p)
		}
	}
	w.told = append(w.told, t)
}

// tiesToTicket reports whether a row of our own refund has a name that its ticket has, or will get with its answer.
func (w *world) tiesToTicket(r row) bool {
	return r.wireKey != "" || (r.gatewayID != "" && !w.throughShop)
}

// learnOfSum finds the news in a sum. A sum tells of a record only if it rises with it. If a deletion leaves a rise
// of 300 for two new records of 300, no reader can find both in it, so it tells of the newer.
func (w *world) learnOfSum(t *told) {
	before := w.lastSum
	w.lastSum = t.row
	t.rise = max(0, t.amount-before.amount)
	if t.rise == 0 {
		return
	}
	rest := t.rise
	for _, r := range slices.Backward(t.inSum) {
		if rest <= 0 || slices.Contains(before.inSum, r) {
			continue
		}
		rest -= r.amount
		if r.of != nil {
			t.tellsOf = append(t.tellsOf, r.of)
		} else {
			t.tellsOf = append(t.tellsOf, r.covers...)
		}
	}
}

func (w *world) learnByName(p *payout, state book.Progress, seq int64) {
	if state == book.Failed && p.heardState != book.Failed {
		p.stoodFirst, p.failureRow = p.named != 0, seq
		w.endRun()
	}
	if p.named == 0 {
		p.named = seq
	}
	if further(state, p.heardState) {
		p.heardState = state
	}
}

var progress = []book.Progress{book.Reported, book.Pending, book.Done, book.Failed}

func further(a, b book.Progress) bool { return slices.Index(progress, a) > slices.Index(progress, b) }

// learnOfNamelessEcho ends an order's being ordinary, unless the echo comes before every later return.
func (w *world) learnOfNamelessEcho(p *payout) {
	for _, other := range w.promises {
		answeredBefore := other.made != nil && other.made.knownAsOurs() && other.made.answered.seq < p.began.seq
		if other != p.ticket && !answeredBefore {
			w.ordinary = false
		}
	}
}

func (w *world) learnOfMissing(r *report) {
	for _, one := range r.rows {
		one.record.listed = max(one.record.listed, r.version)
		one.record.missing = one.record.missing && one.record.deleted
	}
	for _, record := range w.records {
		isListed := slices.ContainsFunc(r.rows, func(one row) bool { return one.record == record })
		if record.listed != 0 && record.listed < r.version && !isListed && r.changedAt > w.newestList {
			record.missing = true
		}
	}
	w.newestList = max(w.newestList, r.changedAt)
}

// toldAt finds a booked row, or returns nil for one of ours.
func (w *world) toldAt(seq int64) *told {
	for i := range w.told {
		if w.told[i].seq == seq {
			return &w.told[i]
		}
	}
	return nil
}

func (r *report) String() string {
	rows := []string{}
	for _, one := range r.rows {
		rows = append(rows, one.String())
	}
	if len(rows) == 0 {
		rows = append(rows, "no refunds")
	}
	return fmt.Sprintf("%s of %s: %s", r.kind, timeOfDay(r.madeAt), strings.Join(rows, "; "))
}

func (r row) String() string {
	var text string
	switch {
	case r.isSum:
		return fmt.Sprintf("a sum of %d", r.amount)
	case r.teller == book.Person:
		return fmt.Sprintf("a note of %d", r.amount)
	case r.record == nil:
		text = fmt.Sprintf("%s of %d is %s", r.gatewayID, r.amount, r.state)
	case r.gatewayID == "":
		text = r.record.String()
	default:
		text = r.record.String() + ", which is " + r.gatewayID
	}
	if r.record != nil && r.state == book.Done {
		text += ", paid by the gateway"
	}
	if r.wireKey != "" {
		text += ", with our key"
	}
	return text + r.goods.String()
}
