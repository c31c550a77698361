package simulation

import (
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
	neverPaid        rule = "never paid without a notice"
	viewDiffers      rule = "a view that differs"
	neverEnds        rule = "work that neither ends nor is told to a person"
	needlessQuestion rule = "a needless question"
	refusesWork      rule = "ordinary work is refused"
)

var allRules = []rule{lostAcknowledged, doubled, falselyDone, paidTwice, neverPaid, viewDiffers, neverEnds, needlessQuestion, refusesWork}

// excuse is a limit that the manual states. The judge counts each time that one is met.
type excuse string

const (
	untold          excuse = "paid twice: cash that was told to no system"
	moment          excuse = "paid twice: a refund between the read and the send"
	inTheMail       excuse = "paid twice: a refund that only a webhook tells of, before that came"
	lookalike       excuse = "paid twice: cash that the shop recorded like the copy of an equal refund"
	unlisted        excuse = "paid twice: the gateway's list gave an answer that could not be used"
	ignoredKey      excuse = "doubled: a target ignores a key, although the settings say otherwise"
	pendingIsOurs   excuse = "done early: a person has called a pending refund ours, at a gateway that echoes no key"
	inDoubt         excuse = "asked: an outcome is unknown, and the target can't say"
	spentBudget     excuse = "asked: a ticket has failed as often as the settings allow"
	overLimit       excuse = "asked: a refund is beyond the limit"
	heldAfterStop   excuse = "asked: an order was paid during a long stop, or refunded before it came"
	longOutage      excuse = "asked: a vendor could not be asked about a delivery for three days"
	sumLags         excuse = "asked: a shop's sum of refunds has later ones, and lacks an earlier one"
	goneInGap       excuse = "no longer judged: an order that a restore has lost was refunded before it came again"
	takenBackInGap  excuse = "no longer judged: a restore has lost that an order was taken back, and a person is told"
	goneAtOnce      excuse = "no longer judged: an order was refunded at its shop before the program heard of it"
	shopRestocks    excuse = "stock no longer judged: the shop has cancelled an order, and puts its goods back itself"
	misdatedSum     excuse = "no longer judged: a shop's sum of refunds came under a wrong clock"
	sumInDoubt      excuse = "no longer judged: a shop's sum has cash, and may have other refunds too"
	notEnteredAgain excuse = "no longer judged: an act that a restore has lost can't be entered again"
	failedUnheard   excuse = "no longer judged: a refund from before a restore has failed at a gateway without webhooks"
)

var allExcuses = []excuse{untold, moment, inTheMail, lookalike, unlisted, ignoredKey, pendingIsOurs, inDoubt, spentBudget, overLimit, heldAfterStop, longOutage, sumLags, goneInGap, goneAtOnce, takenBackInGap, shopRestocks, misdatedSum, sumInDoubt, notEnteredAgain, failedUnheard}

// breaks notes a broken rule. The run ends when the program is next at rest. It may be called while the world answers.
func (w *walk) breaks(r rule, format string, args ...any) {
	w.counts.add(string(r))
	w.broken = append(w.broken, fmt.Sprintf("%s, at %s: %s", r, stamp(), fmt.Sprintf(format, args...)))
}

// fault is breaks for an order, with its story.
func (w *walk) fault(o *order, r rule, format string, args ...any) {
	if len(o.faults) == 0 && (o.excused == "" || r == doubled) {
		o.faults[r] = true
		w.breaks(r, "%s: %s\n%s", o.id, fmt.Sprintf(format, args...), strings.Join(o.story, "\n"))
		if w.goOn {
			o.excused = excuse(r) // the sums take the program's word for it
		}
	}
}

// excuse ends the judging of an order, but for doubled effects.
func (w *walk) excuse(o *order, why excuse) {
	w.tell(o, "%s", why)
	w.counts.add(string(why))
	o.excused = why
}

// send is a refund that the program has asked the gateway for.
type send struct {
	order  *order
	refund *payout
	before []payout // that stood at that moment
}

func (w *walk) noteSend(p *payment, r *payout) {
	s := send{order: p.order, refund: r}
	read := time.Since(p.readAt) < 2*time.Minute
	for i, other := range p.payouts {
		then := *other
		switch {
		case !other.stands() || other.dispute && !other.counted: // a gateway lists no disputes beside its refunds, and refuses what they have taken
			continue
		case other.unknown != "" || other.act != "" || other.counted:
		case other.id != "" && other.key == "" && read && i >= p.readUpTo, read && time.Since(other.toldAt) < 10*time.Millisecond:
			then.unknown = moment
		case other.id != "" && time.Since(p.gateway.blindAt) < 2*time.Minute:
			then.unknown = unlisted
		}
		if then.unknown == "" && other.id == "" && other.act == "" && s.order.misleading() && !s.order.standsOut(other) {
			then.unknown = lookalike
		}
		s.before = append(s.before, then)
	}
	p.readAt = time.Time{}
	for _, rec := range those(s.order.records(), func(rec *record) bool { return rec.told }) {
		rec.apart = append(rec.apart, r)
	}
	w.sends, w.sentAt = append(w.sends, s), append(w.sentAt[max(0, len(w.sentAt)-refundLimit):], time.Now())
	w.tell(s.order, "  the program sends %d", r.amount)
	if s.order.uncollected() {
		w.fault(s.order, paidTwice, "money goes back that the shop has not collected")
	}
	if w.restored {
		w.fault(s.order, paidTwice, "a refund that the gateway does not know is sent after a restore, before a person has caught up")
	}
}

// standsOut reports whether the shop's record of some cash is hours younger than every other refund of its order.
func (o *order) standsOut(cash *payout) bool {
	return !o.misdated && !o.shaken && !slices.ContainsFunc(o.payment.payouts, func(r *payout) bool { return r != cash && cash.at.Sub(r.at) < 2*time.Hour }) &&
		!slices.ContainsFunc(o.records(), func(rec *record) bool { return rec.money != cash && cash.at.Sub(rec.at) < 2*time.Hour })
}

// judgeSends weighs each send against what the customer had got by then. It counts even if the gateway has refused it.
func (w *walk) judgeSends() {
	for _, s := range w.sends {
		if i := slices.IndexFunc(s.order.tickets, func(t ticket) bool { return t.WireKey == s.refund.key }); i >= 0 {
			s.refund.ticket = s.order.tickets[i].Key
			s.refund.pays = s.order.promiseOf(s.refund.ticket)
		}
	}
	for _, s := range w.sends {
		w.judgeSend(s)
	}
	w.sends = nil
}

func (w *walk) judgeSend(s send) {
	o, p := s.order, s.refund.pays
	if p == nil && (s.refund.id != "" || o.twin) { // a key that was refused may have been replaced since
		w.fault(o, paidTwice, "%d are sent that were never promised", s.refund.amount)
		return
	}
	tooMuch := func(before []payout) bool {
		all, own := s.refund.amount, s.refund.amount
		for _, r := range before {
			if all += r.amount; r.pays == p {
				own += r.amount
			}
		}
		return all > o.payment.charged || p != nil && p != o.whole && own > p.amount-p.dropped
	}
	switch {
	case !tooMuch(s.before):
	case tooMuch(those(s.before, func(r payout) bool { return r.unknown == "" })):
		w.fault(o, paidTwice, "%d are sent although the customer has them", s.refund.amount)
	case s.refund.id != "":
		why := those(s.before, func(r payout) bool { return r.unknown != "" })[0].unknown
		w.tell(o, "%s", why)
		w.counts.add(string(why))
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
	if o.takenBack && slices.ContainsFunc(o.statement.Questions, o.tellsOfLostTakingBack) {
		w.excuse(o, takenBackInGap)
		return
	}
	w.judgeKept(o)
	w.judgeDone(o)
	w.judgeQuestions(o)
	if o.unjudged = !w.told(o) || o.awaitsLookups() || w.awaitsCopies(o); o.unjudged {
		return
	}
	for _, r := range o.payment.payouts {
		r.counted, r.buried = r.counted || r.stands(), !r.stands()
	}
	for _, rec := range o.records() {
		rec.vouched = rec.vouched || rec.money != nil && rec.money.stands()
	}
	if o.unjudged = o.misleading() && w.correction(o) != nil; o.unjudged {
		if o.stopped && !o.cancelled && !o.payment.sale.cancelled { // the program takes the cash for a failed refund's copy
			o.stopped = false
			w.counts.add(string(lookalike))
		}
		return
	}
	if o.payment.summed() && o.misdated && o.statement.Reported > 0 {
		w.excuse(o, misdatedSum)
		return
	}
	if o.blurredBySum() {
		w.excuse(o, sumInDoubt)
		return
	}
	if o.mustAsk != "" {
		w.fault(o, neverPaid, "no person is told that %s", o.mustAsk)
	}
	if o.owed() > 0 && !o.asks() && !o.waits() && o.statement.Simulated == 0 {
		w.fault(o, neverPaid, "the customer lacks %d, and nothing is open", o.owed())
	}
	if o.payment.sale != nil && o.payment.sale.cancelled || o.payment.back(func(r *payout) bool { return r.key == "" && r.pays == nil && r.state == succeeded }) >= price-o.edited {
		o.stopped = true
	} else if !o.cancelled {
		o.stopped = false
	}
	if o.stopped && o.standing == held && o.listed.State == "held" {
		w.fault(o, viewDiffers, "it waits to be accepted, although all its money has gone back")
	}
	w.judgeStatement(o)
	w.judgeStock(o)
}

// tellsOfLostTakingBack reports whether a question is about the money of an order that a restored file takes for delivered.
func (o *order) tellsOfLostTakingBack(q question) bool {
	lost := o.compared && !slices.ContainsFunc(o.statement.Returns, func(r stated) bool { return r.Key == "refund:"+o.id })
	return q.Hold == "other_decision" || lost && (q.Topic == "failed" || q.Topic == "stopped")
}

// awaitsCopies reports whether amounts can't tell which refunds a shop's sum has: some are not copied yet, or a copy came
// so late that it is a question while a refund is open.
func (w *walk) awaitsCopies(o *order) bool {
	return o.payment.summed() && o.statement.Reported > 0 &&
		(slices.ContainsFunc(w.post, func(l *letter) bool { return l.payment == o.payment && l.source == toPlugIn && l.fate != arrived }) ||
			(o.misdated || slices.ContainsFunc(o.records(), (*record).longAfterItsMoney)) &&
				slices.ContainsFunc(o.tickets, func(t ticket) bool { return t.refund() && (t.onRail() || t.stopped()) }))
}

// awaitsLookups reports whether the program does not know yet what became of a ticket: after a restore, or before it
// takes an order back.
func (o *order) awaitsLookups() bool {
	return o.takenBack && slices.ContainsFunc(o.tickets, func(t ticket) bool { return t.mugs() && (t.inReview() || t.onRail()) }) || o.compared && slices.ContainsFunc(o.tickets, func(t ticket) bool {
		return t.inReview() && strings.Contains(t.Detail, "restored") || t.onRail() && t.AcceptedAt == 0
	})
}

// judgeKept looks for the order and for each part that the program has acknowledged.
func (w *walk) judgeKept(o *order) {
	if !o.stated && o.standing != held {
		w.fault(o, lostAcknowledged, "the program has shown the order, and no longer knows it")
	}
	for _, p := range o.promises {
		if p.dropped == 0 && !slices.ContainsFunc(o.statement.Returns, func(r stated) bool { return r.ID == p.id }) {
			w.fault(o, lostAcknowledged, "its statement lacks the part %s", p.id)
		}
	}
}

// judgeDone looks for the effect of each ticket that is done.
func (w *walk) judgeDone(o *order) {
	for _, t := range those(o.tickets, func(t ticket) bool { return t.Status == "done" }) {
		happened := w.warehouse.done[t.Key] || w.settings.ownStock && o.taken
		if t.refund() {
			p := o.promiseOf(t.Key)
			happened = o.simulatedOnce && t.WireKey == "" || slices.ContainsFunc(o.payment.payouts, func(r *payout) bool {
				return r.wasMade && r.ticket == t.Key || p != nil && r.pays == p && (r.key == "" || r.wasMade)
			})
		}
		if r := o.made(t); !happened && r != nil && !o.payment.gateway.echoes {
			w.counts.add(string(pendingIsOurs))
		} else if !happened {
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
	if o.eventful || o.standing == held || o.uncollected() || o.onDelivery && !w.told(o) {
		return
	}
	if len(questions) > 0 && w.awaitsCopies(o) {
		w.counts.add(string(sumLags))
		return
	}
	// While a send's answer is missing, its echo can't be told from a refund by hand. Other refunds then wait, unasked.
	unanswered := slices.ContainsFunc(o.tickets, func(t ticket) bool { return t.Status != "done" && t.AcceptedAt == 0 && o.made(t) != nil })
	for _, t := range those(o.tickets, ticket.stopped) {
		switch why := w.mayAsk(o, t); {
		case why != "":
			w.counts.add(string(why))
			o.eventful = true
			return
		case !((o.soldOut || o.cancelled) && t.target() == "inventory") && !(unanswered && t.refund()):
			w.fault(o, needlessQuestion, "%s is in %s: %s", t.Key, t.Status, t.Detail)
		}
	}
	if len(questions) > 0 || o.listed.Notice != "" {
		w.fault(o, needlessQuestion, "%s", o.listed.Notice)
	}
}

// mayAsk is the documented cause for which a ticket of an ordinary order needs a person, or "".
func (w *walk) mayAsk(o *order, t ticket) excuse {
	finds := w.settings.findsMoves
	if t.refund() {
		finds = o.payment.gateway.finds
	}
	switch {
	case t.refund() && t.inReview() && w.settings.limited && strings.Contains(t.Detail, "refund limit") && (w.refundsOfADay() >= refundLimit || o.misdated):
		return overLimit
	case t.Status != "review":
	case o.shaken && (t.Failures+1 >= w.settings.budget || strings.HasPrefix(t.Detail, "could not ask the target 5 times")):
		return spentBudget
	case o.shaken && (!finds || strings.Contains(t.Detail, "no finished one to test the lookup with")), t.AcceptedAt != 0 && o.made(t) != nil && time.Since(o.made(t).at) > 3*day:
		return inDoubt
	}
	return ""
}

// refundsOfADay counts the refunds that the program has sent lately, or still may.
func (w *walk) refundsOfADay() (n int) {
	for _, o := range w.orders {
		n += len(those(o.tickets, func(t ticket) bool { return t.refund() && t.Status != "done" }))
	}
	return n + len(those(w.sentAt, func(at time.Time) bool { return time.Since(at) < 26*time.Hour || w.misdatedTill.After(at) }))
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
	return o.payment.back(func(r *payout) bool { return r.state == s && r.unknown != untold })
}

// saidToBeMade reports whether a person or the shop has called a pending refund made. A refund's state never goes back.
func (o *order) saidToBeMade(r *payout) bool {
	return r.state == pending && (r.act != "" || slices.ContainsFunc(o.records(), func(rec *record) bool { return rec.money == r && rec.sent }))
}

// judgeStatement holds for an order of which the program has heard everything.
func (w *walk) judgeStatement(o *order) {
	s, f := o.statement, figures{}
	if !o.stated {
		return
	}
	f.compare("given_back with under_way", s.GivenBack-s.Simulated+s.UnderWay, o.got())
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
		!slices.ContainsFunc(o.tickets, func(t ticket) bool { return t.refund() && (t.stopped() || t.onRail() && t.AcceptedAt == 0) }) && s.Simulated == 0)
	if plain {
		f.compare("owed_to_customer", s.Owed+s.Simulated, o.owed())
		if o.account == nil && o.whole == nil {
			f.compare("left", s.Left, o.free())
		}
	}
	var released struct{ Total, Left pesos }
	if o.standing != held && w.box.get(o.path("/refunds"), &released) {
		if o.whole == nil {
			f.compare("left of /refunds", released.Left, int(s.Left))
		}
		if plain {
			f.compare("total of /refunds", released.Total, o.got()+o.owed()+o.offDebt())
		}
	}
	if len(f) > 0 {
		w.fault(o, viewDiffers, "%s\n%s", strings.Join(f, "; "), w.box.request(http.MethodGet, o.path("/statement"), nil, nil))
	}
}

// goodsWait reports whether the program has had a reason to stop the order's lines, and has left them to a person.
func (o *order) goodsWait() bool {
	return o.goodsDropped || o.eventful && slices.ContainsFunc(o.tickets, func(t ticket) bool { return t.mugs() && t.stopped() })
}

func (w *walk) judgeStock(o *order) {
	if o.restockedAtShop || slices.ContainsFunc(o.tickets, func(t ticket) bool {
		return t.target() == "inventory" && (t.onRail() || t.Status == "review" && (o.shaken || o.compared)) || t.target() == "release" && (t.onRail() || t.stopped())
	}) {
		return
	}
	right := mugs - o.mugsBack
	if o.standing != accepted || o.takenBack || !o.taken && o.goodsWait() {
		right = 0
	}
	if o.out != right {
		w.fault(o, viewDiffers, "%d mugs are out, not %d", o.out, right)
	}
}
