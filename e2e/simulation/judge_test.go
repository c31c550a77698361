//go:build integration

package simulation

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"
)

// rule is one that the judge holds the program to, named by its breach.
type rule string

const (
	lostAcknowledged rule = "something acknowledged is lost"
	doubled          rule = "an effect is doubled"
	falselyDone      rule = "an effect is falsely done"
	paidTwice        rule = "paid twice without a person's word"
	silence          rule = "paid twice, and no person is told"
	falseAlarm       rule = "a warning that the evidence rules out"
	wrongSum         rule = "a wrong sum"
	wrongStock       rule = "a stock that differs from the shelf"
	neverPaid        rule = "never paid without a notice"
	viewDiffers      rule = "a view that differs"
	neverEnds        rule = "work that neither ends nor is told to a person"
	needlessQuestion rule = "a needless question"
	refusesWork      rule = "ordinary work is refused"
	heldUp           rule = "a ticket is held up"
	outOfTurn        rule = "a ticket leaves out of turn"
	overruns         rule = "a limit of a target is not kept"
	losesTrade       rule = "an accident costs more than 15 minutes of trade"

	lostInSilence rule = "a repair loses a row in silence"
	unconfirmed   rule = "a refund goes out after a repair without a person"
	reopened      rule = "a refund that an interim shop has closed is open again"

	wronglyCompensated rule = "a step is compensated without a cause"
	notCompensated     rule = "a rollback leaves a step standing"
	wrongResult        rule = "a step gets a wrong result"
)

var allRules = []rule{lostAcknowledged, doubled, falselyDone, paidTwice, silence, falseAlarm, wrongSum, wrongStock, neverPaid, viewDiffers, neverEnds, needlessQuestion, refusesWork,
	heldUp, outOfTurn, overruns, losesTrade, lostInSilence, unconfirmed, reopened, wronglyCompensated, notCompensated, wrongResult}

// breaks notes a broken rule. The run ends when the program is next at rest. It may be called while the world answers.
func (w *walk) breaks(r rule, format string, args ...any) {
	w.counts.add(string(r))
	w.broken = append(w.broken, fmt.Sprintf("%s, at %s: %s", r, stamp(), fmt.Sprintf(format, args...)))
}

// fault is breaks for an order, with its story. Only the first counts, since all else may follow from it.
func (w *walk) fault(o *order, r rule, format string, args ...any) {
	if !o.faulty {
		o.faulty = true
		w.breaks(r, "%s: %s\n%s", o.id, fmt.Sprintf(format, args...), strings.Join(o.story, "\n"))
	}
}

// judgeMove is called as goods leave the warehouse or come back, and as a message is sent.
func (w *walk) judgeMove(orderID, ticket string, quantity grams) {
	o, count := w.byID[orderID], int(quantity/piece)
	if soldAtTill(orderID) { // the till's answer may come later
		w.traces.got[ticket] += quantity
		return
	} else if o == nil {
		w.judgeMessage(orderID)
		return
	}
	w.tell(o, "  the warehouse counts %+d mugs out", count)
	o.taken, o.out = true, o.out+count
	switch {
	case count > 0 && (o.stopped || o.twin || o.standing != accepted):
		w.fault(o, paidTwice, "goods leave that are not paid for")
	case o.out > mugs:
		w.fault(o, doubled, "its mugs leave twice")
	case o.out < 0:
		w.fault(o, doubled, "more mugs come back than have left")
	}
}

// judgeRepeat is called when the warehouse gets a key that it has forgotten.
func (w *walk) judgeRepeat(orderID string) {
	if o := w.byID[orderID]; o != nil {
		w.fault(o, doubled, "the warehouse gets a movement again, after the time of its key")
	} else {
		w.breaks(doubled, "a ticket of %s is sent again, after the time of its key", orderID)
	}
}

// asks reports whether a person is shown the order.
func (o *order) asks() bool {
	return o.listed.OrderID != "" || slices.ContainsFunc(o.tickets, func(t ticket) bool { return t.refund() && t.stopped() })
}

func (o *order) waits() bool {
	return slices.ContainsFunc(o.tickets, func(t ticket) bool { return t.refund() && t.onRail() && t.AcceptedAt == 0 })
}

func (w *walk) judge(o *order) {
	if !o.judged() || !o.arrived {
		return
	}
	w.judgeKept(o)
	w.judgeDone(o)
	w.judgeQuestions(o)
	o.unjudged = !w.told(o) || w.awaitsLookups(o)
	if o.unjudged {
		return
	}
	for _, r := range o.payment.payouts {
		r.counted, r.buried = r.counted || r.stands(), !r.stands()
	}
	for _, rec := range o.records() {
		rec.vouched = rec.vouched || (rec.money != nil && rec.money.stands())
		rec.restedAt = cmp.Or(rec.restedAt, time.Now())
	}
	w.judgeSums(o)
	w.judgeNotices(o)
	w.judgeWarnings(o)
	if o.mustAsk == cancelledWithMoney && o.free() == 0 { // it has all gone back meanwhile, so nothing is left to decide
		o.mustAsk = ""
	}
	if o.mustAsk != "" && !w.lostPayment(o) {
		w.fault(o, neverPaid, "no person is told that %s", o.mustAsk)
	}
	shown := o.asShown()
	if o.lacksMoney() && !o.asks() && !o.waits() {
		w.fault(o, neverPaid, "the customer lacks %d, and nothing is open", o.owed())
	}
	goodwill := o.payment.back(func(r *payout) bool { return r.key == "" && r.pays == nil && r.state == succeeded }) + min(0, o.misread)
	o.stopped = o.cancelled || (o.payment.sale != nil && o.payment.sale.cancelled) || goodwill >= price-o.edited
	if o.stopped && o.standing == held && o.listed.State == "held" {
		w.fault(o, viewDiffers, "it waits to be accepted, although all its money has gone back")
	}
	if f := w.compareStatement(shown); len(f) > 0 {
		w.fault(o, viewDiffers, "%s\n%s", strings.Join(f, "; "), w.statementText(o))
	}
	w.judgeStock(o)
}

// lacksMoney reports whether a customer is owed money, also by a sum that was pardoned.
func (o *order) lacksMoney() bool { return o.owed() > 0 && o.asShown().owed() > 0 }

func (w *walk) statementText(o *order) answer {
	return w.box.request(http.MethodGet, o.path("/statement"), nil, nil)
}

// awaitsLookups reports whether the program does not know yet what became of a ticket: after a restore, or before it
// takes an order back.
func (w *walk) awaitsLookups(o *order) bool {
	if slices.ContainsFunc(o.tickets, func(t ticket) bool { return w.hidesSoldOut(o, t) }) {
		return true
	}
	return (o.takenBack && slices.ContainsFunc(o.tickets, func(t ticket) bool { return t.mugs() && (t.inReview() || t.onRail()) })) || (o.compared && slices.ContainsFunc(o.tickets, func(t ticket) bool {
		return (t.inReview() && strings.Contains(t.Detail, "restored")) || t.wasRebuilt() || (t.onRail() && t.AcceptedAt == 0)
	}))
}

// judgeKept looks for the order and for each part that the program has acknowledged.
func (w *walk) judgeKept(o *order) {
	if !o.stated && o.standing != held {
		w.fault(o, lostAcknowledged, "the program has shown the order, and no longer knows it")
	}
	for _, p := range o.promises {
		isReportedLost := !p.at.After(w.lostAt(o.id, "returns"))
		if p.dropped == 0 && !p.undone && !isReportedLost && !slices.ContainsFunc(o.statement.Returns, func(r stated) bool { return r.ID == p.id }) {
			w.fault(o, lostAcknowledged, "its statement lacks the part %s", p.id)
		}
	}
}

// judgeDone looks for the effect of each ticket that is done.
func (w *walk) judgeDone(o *order) {
	for _, t := range those(o.tickets, func(t ticket) bool { return t.Status == "done" }) {
		happened := w.warehouse.done[t.Key] || (w.settings.ownStock && o.taken)
		if t.refund() {
			p := o.promiseOf(t.Key)
			happened = slices.ContainsFunc(o.payment.payouts, func(r *payout) bool {
				return (r.wasMade && r.ticket == t.Key) || (p != nil && r.pays == p && (r.key == "" || r.wasMade))
			})
		}
		if !happened {
			w.fault(o, falselyDone, "%+v has had no effect", t)
		}
	}
}

func (w *walk) judgeQuestions(o *order) {
	questions := o.statement.Questions
	if o.asks() {
		o.mustAsk = ""
	}
	if len(questions) > 0 && o.standing != held && o.listed.OrderID == "" {
		w.fault(o, viewDiffers, "%q is not among the notices", questions[0].Text)
	}
	for _, t := range o.tickets {
		if o.made(t) != nil && slices.ContainsFunc(questions, func(q question) bool { return q.Topic == "instead" && q.TicketID == t.ID }) {
			w.fault(o, viewDiffers, "Yes and No are offered for %s, which the gateway has made", t.Key)
		}
	}
	if o.ordinary() && len(questions) == 0 && o.listed.Notice != "" {
		w.fault(o, needlessQuestion, "%s", o.listed.Notice)
	}
}

// figures compares what a view says with what is true.
type figures []string

func (f *figures) compare(name string, said pesos, truth int) { f.same(name, int(said), truth) }

func (f *figures) same(name string, said, truth any) {
	if said != truth {
		*f = append(*f, fmt.Sprintf("%s is %v, not %v", name, said, truth))
	}
}

func (o *order) inState(s state) int {
	return o.payment.back(func(r *payout) bool { return r.state == s && !r.secret })
}

// saidToBeMade reports whether a person or the shop has called a pending refund made. A refund's state never goes back.
func (o *order) saidToBeMade(r *payout) bool {
	return r.state == pending && (r.act != "" || slices.ContainsFunc(o.records(), func(rec *record) bool { return rec.money == r && rec.sent }))
}

// compareStatement is for an order of which the program has heard everything.
func (w *walk) compareStatement(o *order) (f figures) {
	if !o.stated || w.lostBook(o.id) {
		return nil
	}
	s := o.statement
	if !slices.ContainsFunc(o.payment.payouts, o.saidToBeMade) {
		f.compare("under_way", s.UnderWay, o.inState(pending))
	}
	f.compare("off_debt", s.OffDebt, o.offDebt())
	if o.uncollected() {
		f.compare("paid", s.Paid, 0)
		f.compare("to_collect", s.ToCollect, o.payment.charged)
	} else if o.account == nil {
		f.compare("paid", s.Paid, o.payment.charged)
		f.compare("to_collect", s.ToCollect, 0)
		disputed := o.payment.back(func(r *payout) bool { return r.dispute && r.state == pending }) // the shop may yet win
		f.compare("overpaid", s.Overpaid, max(0, o.got()-disputed-o.payment.charged))
	} else if !o.account.inFavour() {
		f.compare("owed_by_customer", s.Owes, o.account.open()[o])
	}
	// While a ticket is open, only a person can tell goodwill from a refund in its place.
	plain := len(s.Questions) == 0 && (o.payment.back(func(r *payout) bool { return r.key == "" }) == 0 ||
		!slices.ContainsFunc(o.tickets, func(t ticket) bool { return t.refund() && (t.stopped() || (t.onRail() && t.AcceptedAt == 0)) }))
	if plain {
		f.compare("owed_to_customer", s.Owed, o.owed())
		if o.account == nil && o.whole == nil {
			f.compare("left", s.Left, o.free())
		}
	}
	var released struct{ Total, Left pesos }
	changed := o.firstSight("/refunds", s.Left, "/", s.GivenBack, "/", s.UnderWay, "/", s.Owed, "/", plain)
	if o.standing != held && changed && w.box.get(o.path("/refunds"), &released) {
		if o.whole == nil {
			f.compare("left of /refunds", released.Left, int(s.Left))
		}
		if plain {
			f.compare("total of /refunds", released.Total, o.got()+o.owed()+o.offDebt())
		}
	}
	return f
}

// goodsWait reports whether the program has had a reason to stop the order's lines, and has left them to a person.
func (o *order) goodsWait() bool {
	return o.goodsDropped || slices.ContainsFunc(o.tickets, func(t ticket) bool { return t.mugs() && t.stopped() })
}

func (w *walk) judgeStock(o *order) {
	if o.decisionLost || slices.ContainsFunc(o.tickets, func(t ticket) bool {
		return (t.target() == "inventory" && (t.onRail() || (t.Status == "review" && (o.shaken || o.compared)))) || (t.target() == "release" && (t.onRail() || t.stopped()))
	}) {
		return
	}
	right := mugs - o.mugsBack
	neverLeft := !o.taken && o.goodsWait()
	switch {
	case o.standing != accepted, o.takenBack, neverLeft:
		right = 0
	case o.cancelledAtShop():
		right = o.damagedBeforeCancellation()
	}
	right += o.mugsAtShop
	if o.out < right || o.out > right+w.mugsOfLostReturns(o) {
		w.fault(o, viewDiffers, "%d mugs are out, not %d", o.out, right)
	}
}
