//go:build integration

package simulation

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
)

// All that the program puts before a person is counted, by topic, as needed or not. The world's books say which.

const (
	neededPrefix   = "needed: "
	needlessPrefix = "needless: "
)

func (w *walk) countQuestion(topic string, needed bool) {
	if needed {
		w.counts.add(neededPrefix + topic)
	} else {
		w.counts.add(needlessPrefix + topic)
	}
}

// firstSight reports whether a matter of an order is new to the staff.
func (o *order) firstSight(matter ...any) bool {
	name := fmt.Sprint(matter...)
	seen := o.sighted[name]
	o.sighted[name] = true
	return !seen
}

// countQuestions notes what is new among an order's questions, and among its tickets that have stopped without one.
func (w *walk) countQuestions(o *order) {
	for _, q := range o.statement.Questions {
		if q.warns() && q.aboutArticle() {
			o.warnedOfMugs = true
		} else if q.warns() || q.Topic == "overpaid" {
			o.warnedAt = time.Now()
		}
		if !o.firstSight(q.ID, q.reports()) {
			continue
		}
		tellsOfFailure := q.Topic == "failed" || (q.Topic == "rest" && strings.HasSuffix(o.mustAsk, "has failed"))
		if tellsOfFailure { // the staff may see to it before the order is judged again
			o.mustAsk = ""
		}
		if q.Topic == "stopped" && o.mustAsk == cancelledWithMoney { // likewise
			o.mustAsk = ""
		}
		needed := o.needs(q)
		w.tell(o, "  the program asks (%s): %s", q.Topic, q.Text)
		w.countQuestion(q.Topic, needed)
		if q.warns() {
			w.countWarning(o, q)
		} else if !needed {
			w.tell(o, "  that is needless")
		}
		lacksShopsClock := q.warns() && !w.shop.clock.showsInHeader()
		if !needed && o.ordinary() && !lacksShopsClock && !o.paysForNotGuessing(q) {
			w.fault(o, needlessQuestion, "%s", q.Text)
		}
	}
	for _, t := range slices.Concat(o.tickets, o.handovers) {
		if !t.stopped() || (o.questioned(t) && t.inReview()) || !o.firstSight(t.Key, t.Status, t.Failures) {
			continue
		}
		cause := w.causeOfStop(o, t)
		if cause == afterRestore && o.onlyLooksOld {
			w.countQuestion("a new order looks older than a restore, since the clocks differ", false)
			o.eventful = true
			continue
		}
		if cause != "" {
			w.countQuestion(cause, true)
			o.eventful = true
			continue
		}
		w.countQuestion("a stopped ticket of the target "+t.target()+": "+t.gist(), false)
		w.tell(o, "  the stop of %s is needless", t.Key)
		spoiltHandover := t.handsOn() && o.shaken // an answer that can't be read is put before a person, and not looked up
		tolerated := spoiltHandover || o.besideUnanswered(t) || o.mayAllBeBack(t)
		if o.ordinary() && !tolerated {
			w.fault(o, needlessQuestion, "%s is in %s: %s", t.Key, t.Status, t.Detail)
		}
	}
}

// particulars are the numbers and ids in a sentence.
var particulars = regexp.MustCompile(`\S*\d\S*( MXN)?`)

// gist is the beginning of a stopped ticket's detail, by which the counts tell kinds of stops apart.
func (t ticket) gist() string {
	detail := strings.TrimPrefix(t.Detail, "nothing was sent: ")
	words := strings.Fields(particulars.ReplaceAllString(detail, "N"))
	return strings.Join(words[:min(len(words), 8)], " ")
}

// ordinary reports whether nothing has happened to an order but the program's own refunds and their echoes, and no step of
// the clock. A needless question about it is a fault. About any other order it is counted, and a warning is weighed.
func (o *order) ordinary() bool { return o.judged() && !o.eventful && o.standing != held }

// needs reports whether something has really happened that a person must judge or know.
func (o *order) needs(q question) bool {
	has := func(fits func(*payout) bool) bool { return slices.ContainsFunc(o.payment.payouts, fits) }
	switch q.Topic {
	case "instead":
		return slices.ContainsFunc(q.reports(), func(seq int) bool { return o.isNews(o.moneyOf(seq)) })
	case "twice":
		return o.isTrue(q)
	case "overpaid":
		return o.got() > o.payment.charged
	case "ours":
		return o.shaken || o.compared
	case "failed":
		return has(func(r *payout) bool { return !r.dispute && !r.stands() })
	case "unfinished":
		return has(func(r *payout) bool { return r.pendingAgain || r.state == pending })
	case "dispute":
		return has(func(r *payout) bool { return r.dispute })
	case "missing":
		return slices.ContainsFunc(o.records(), func(rec *record) bool { return rec.deleted })
	case "uncovered":
		p := o.promiseOf(q.Return)
		return p != nil && (o.covered() < o.lacks(p) || has(func(r *payout) bool { return r.key == "" }))
	case "rest":
		return o.owed() > 0
	case "doubt", "stopped":
		return o.goneAtShop()
	case "uncollected":
		return o.onDelivery
	case "held":
		return o.twin || (o.compared && o.takenBack) || (o.decisionDiffered && o.cancelled)
	case "record": // this web shop is no gateway, so only a person can enter cash there
		return o.door == "woo" && (o.misnoted || has(func(r *payout) bool { return r.id == "" && r.act != "" }))
	case "cheaper":
		return o.payment.sale != nil && o.payment.sale.lowered > 0
	case "account":
		return o.paidUp && o.eventful
	}
	return false
}

// isNews reports whether a report has money behind it that only a person can place, or none at all.
func (o *order) isNews(money *payout) bool { return money == nil || money.key == "" }

// paidTwice reports whether a customer has got more for a promise than it was.
func (o *order) paidTwice(p *promise) bool {
	if p == nil || p == o.whole {
		return o.got() > o.payment.charged
	}
	return o.payment.back(func(r *payout) bool { return r.pays == p }) > p.amount
}

// goneAtShop reports whether the shop has cancelled an order, or others than the program have given all its money back.
func (o *order) goneAtShop() bool {
	byOthers := o.payment.back(func(r *payout) bool { return r.key == "" })
	return (o.payment.sale != nil && o.payment.sale.cancelled) || (byOthers > 0 && o.covered() == 0)
}

// paysForNotGuessing reports whether a question follows from the nameless echo of one refund that came while another waited.
func (o *order) paysForNotGuessing(q question) bool {
	p := o.promiseOf(q.Return)
	if p == nil || (q.Topic != "instead" && q.Topic != "twice") {
		return false
	}
	return slices.ContainsFunc(o.records(), func(rec *record) bool {
		cameBefore := !rec.restedAt.IsZero() && rec.restedAt.Before(p.at)
		mayComeAgain := o.payment.summed() && o.payment.sale.fellAt.After(p.at) // after a fall, any rise is news
		return rec.nameless() && rec.money.pays != p && (!cameBefore || mayComeAgain)
	})
}

// besideUnanswered reports whether a refund waits beside one whose answer is missing. The echo of that one can't be told from
// a refund by hand.
func (o *order) besideUnanswered(waiting ticket) bool {
	return waiting.refund() && slices.ContainsFunc(o.tickets, func(t ticket) bool { return t.Status != "done" && t.AcceptedAt == 0 && o.made(t) != nil })
}

// mayAllBeBack reports whether a line has stopped because all the money is back if no nameless record is an echo.
func (o *order) mayAllBeBack(t ticket) bool {
	nameless := 0
	for _, rec := range those(o.records(), (*record).nameless) {
		nameless += rec.amount
	}
	return !t.refund() && nameless > 0 && o.got()+nameless >= price-o.edited
}

// causeOfStop is why a ticket needs a person although the program has no question about it, or "".
func (w *walk) causeOfStop(o *order, t ticket) string {
	if o.beforeGateway && t.awaitsGateway() {
		return "a refund without a gateway"
	}
	finds := w.settings.findsMoves || t.handsOn()
	if t.refund() {
		finds = o.payment.gateway.finds
	}
	made := o.made(t)
	switch {
	case t.refund() && o.payment.turnedDown(t):
		return "a refund is rejected, or has failed"
	case strings.HasSuffix(t.Key, ":GONE") && !t.inReview():
		return "an article is sold out"
	case !t.refund() && (o.twin || o.cancelled || o.soldOut || o.goneAtShop()):
		return "goods must not leave, or are back already"
	case o.compared && strings.Contains(t.Detail, "restor"):
		return afterRestore
	case o.compared && strings.Contains(t.Detail, "repaired"):
		return "a ticket waits after a repair"
	case t.handsOn() && o.pruned && strings.Contains(t.Detail, "no longer kept"):
		return "an order's details were pruned"
	case !t.inReview():
	case t.refund() && w.settings.limited && strings.Contains(t.Detail, "refund limit") && (w.refundsOfADay() >= refundLimit || o.misdated):
		return "a refund is beyond the limit"
	case t.refund() && o.payment.gateway.garbledLong():
		return "a gateway's list is garbled for an hour"
	case o.shaken && (t.Failures+1 >= w.settings.budget || t.failedLookups(max(5, w.settings.budget))):
		return "a ticket has failed as often as the settings allow"
	case o.shaken && (!finds || strings.Contains(t.Detail, "no finished one to test the lookup with")):
		return unknownOutcome
	case t.AcceptedAt != 0 && made != nil && time.Since(made.at) > 3*day:
		return "a refund is pending for days"
	}
	return ""
}

const afterRestore = "a ticket waits after a restore"

const unknownOutcome = "an outcome is unknown, and the target can't say"

// refundsOfADay counts the refunds that the program has sent lately, or still may.
func (w *walk) refundsOfADay() (n int) {
	for _, o := range w.orders {
		n += len(those(o.tickets, func(t ticket) bool { return t.refund() && t.Status != "done" }))
	}
	return n + len(those(w.sentAt, func(at time.Time) bool { return time.Since(at) < 26*time.Hour || w.misdatedTill.After(at) }))
}
