//go:build integration

package simulation

import (
	"slices"
	"strings"
)

// A "paid twice" warning without a double payment in the world's books is false. Each is counted by its kind, and it breaks
// a rule if the program was given what rules a double payment out.

// falseWarning is the zero value for a warning that is true.
type falseWarning struct {
	kind     string
	ruledOut bool
}

var (
	nothingSent   = falseWarning{"comanda has made no refund for that return", true}
	withItself    = falseWarning{"a refund is compared with itself", true}
	withinItsLine = falseWarning{"no article was paid back beyond its line", true}
	otherArticles = falseWarning{"the two refunds name different articles", true}
	datedLater    = falseWarning{"one vendor dates the other refund after ours", true}
	placedLater   = falseWarning{"the shop's Date header puts its record after ours", true}
)

// doubt is a false warning that the program's evidence does not rule out.
func doubt(kind string) falseWarning { return falseWarning{kind: kind} }

func (q question) warns() bool        { return q.Topic == "twice" }
func (q question) aboutArticle() bool { return q.SKU != "" }

// inventsRefund reports whether a warning tells of a refund for its return that was never made. It reads the sentence,
// because that is what a person believes.
func (o *order) inventsRefund(q question) bool {
	if q.aboutArticle() || len(o.ownRefunds(q)) > 0 {
		return false
	}
	claimsSend := strings.Contains(q.Text, "comanda sent") || strings.Contains(q.Text, "went back by comanda")
	paidByHand := slices.ContainsFunc(o.payment.payouts, func(r *payout) bool { return r.pays == o.promiseOf(q.Return) })
	return claimsSend || !paidByHand
}

// ownRefunds lists what the gateway has made for the return that a question is about, and any send that is not placed yet.
func (o *order) ownRefunds(q question) []*payout {
	p := o.promiseOf(q.Return)
	return those(o.payment.payouts, func(r *payout) bool {
		forReturn := r.ticket == "" || r.ticket == q.Return || (p != nil && r.pays == p)
		return r.key != "" && forReturn
	})
}

// settles reports whether the program itself shows the refund that a warning names as all that has paid its return.
func (o *order) settles(q question) bool {
	paying := those(o.statement.Refunds, func(r statedRefund) bool { return slices.Contains(r.Pays, q.Return) })
	return len(paying) == 1 && paying[0].ID == q.Refund
}

// isTrue reports whether the customer has got too much for the return or the article that a warning is about.
func (o *order) isTrue(q question) bool {
	if q.aboutArticle() {
		return o.mugsOverpaid()
	}
	p := o.promiseOf(q.Return)
	rec := o.recordOf(o.moneyOf(q.Refund))
	bothForMugs := p != nil && p.mugs+p.kept > 0 && rec != nil && rec.mugs() > 0
	return o.paidTwice(p) || (bothForMugs && o.mugsOverpaid())
}

// weigh holds a warning against the world's books. One report that leaves a doubt is enough to excuse it.
func (w *walk) weigh(o *order, q question) falseWarning {
	own := o.ownRefunds(q)
	standing := those(own, (*payout).stands)
	switch {
	case o.isTrue(q):
		return falseWarning{}
	case q.aboutArticle() && o.mugsOverpromised():
		return doubt("one of an article's refunds has failed")
	case q.aboutArticle():
		return withinItsLine
	case o.inventsRefund(q):
		return nothingSent
	case len(own) == 0 && o.settles(q):
		return withItself
	case len(own) == 0:
		return doubt("a person has paid the return in another way")
	case len(standing) == 0:
		return doubt("our refund has failed")
	}
	verdict := doubt("it names no other refund")
	for _, seq := range q.reports() {
		verdict = w.weighReport(o, o.report(seq), standing[len(standing)-1])
		if !verdict.ruledOut {
			break
		}
	}
	return verdict
}

// weighReport is for a report whose money has not paid the same return as the program's refund.
func (w *walk) weighReport(o *order, m movement, ours *payout) falseWarning {
	other := o.behind(m)
	rec := o.recordBehind(m)
	switch {
	case other == ours && rec == nil && !ours.respondedAt.IsZero():
		return withItself
	case other != nil && !other.stands():
		return doubt("the other refund has failed")
	case other != nil && other.pays != nil && o.paidTwice(other.pays):
		return doubt("another return of the order was paid twice")
	case m.ToldBy == "person":
		return doubt("a person's note of other money")
	case o.payment.summed() && m.ToldBy == "shop":
		return doubt("a rise of a shop's sum")
	case rec != nil:
		return w.weighRecord(o, rec, ours)
	case other == nil || other.key != "":
		return doubt("a refund of ours whose response was lost")
	case w.laterByOneClock(ours.evidence, other.at):
		return datedLater
	case other.at.After(ours.at.Add(rounding)):
		return doubt("a later refund at the gateway, and no dated response to ours")
	}
	return doubt("a refund at the gateway for something else, before or with ours")
}

func (w *walk) weighRecord(o *order, rec *record, ours *payout) falseWarning {
	switch {
	case !rec.dated:
		return doubt("a record without a date")
	case w.copiesNothing(o) && !rec.sent: // cash may be recorded long after it was paid
		return doubt("a record of a shop that copies nothing")
	case w.laterByHeader(ours.evidence, rec.at) && w.mayBeBehindProxy(rec, ours):
		return doubt("a late report of a record that another clock puts into our send")
	case w.laterByHeader(ours.evidence, rec.at):
		return placedLater
	case rec.money != nil && rec.money.key != "":
		return doubt("the copy of a refund of ours")
	case rec.at.After(ours.at.Add(rounding)):
		return doubt("a later record, and nothing places ours on the shop's clock")
	}
	return doubt("a record of something else, before or with ours")
}

// countWarning is for a warning that the staff see for the first time.
func (w *walk) countWarning(o *order, q question) {
	verdict := w.weigh(o, q)
	if verdict.kind != "" {
		w.counts.add(falsePrefix + verdict.kind)
		w.tell(o, "  that is false: %s", verdict.kind)
	}
	if o.inventsRefund(q) {
		w.fault(o, falseAlarm, "%s: %s", nothingSent.kind, q.Text)
	}
}

// judgeWarnings holds for an order of which the program has heard everything.
func (w *walk) judgeWarnings(o *order) {
	for _, q := range those(o.statement.Questions, question.warns) {
		verdict := w.weigh(o, q)
		if verdict.ruledOut {
			w.fault(o, falseAlarm, "%s: %s\n%s", verdict.kind, q.Text, w.statementText(o))
		}
	}
	if !o.mugsOverpaid() {
		return
	}
	linesUnread := slices.ContainsFunc(o.records(), func(rec *record) bool { return rec.mugs() > 0 && !rec.shown })
	switch {
	case !o.firstSight(articleAgain, linesUnread):
	case linesUnread:
		w.counts.add(unknowablePrefix + unreadLines)
	case o.warnedOfMugs:
		w.counts.add(reportedPrefix + articleAgain)
	default:
		w.counts.add(unreportedPrefix + articleAgain)
		w.fault(o, silence, "%s\n%s", articleAgain, w.statementText(o))
	}
}
