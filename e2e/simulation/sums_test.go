//go:build integration

package simulation

import (
	"slices"
	"time"
)

// How far the program's sum of an order's refunds may be from the truth. A shop's record without the gateway's id may be
// cash, a copy or nothing, and only a person can know which.

func (o *order) records() []*record {
	if o.payment.sale == nil {
		return nil
	}
	return o.payment.sale.records
}

// recordOf is nil if the shop has not written a payout down.
func (o *order) recordOf(r *payout) *record {
	i := slices.IndexFunc(o.records(), func(rec *record) bool { return rec.money == r })
	if i < 0 {
		return nil
	}
	return o.records()[i]
}

func (rec *record) heard() bool    { return !rec.heardAt.IsZero() }
func (rec *record) nameless() bool { return !rec.named || !rec.shown }

// copiesNothing reports whether the program is set to count each record of an order's shop.
func (w *walk) copiesNothing(o *order) bool { return w.settings.copiesNothing[o.door] }

// readAsSum reports whether the shop's records count by their sum. That is so once they reach the order's total, since the
// status Refunded alone makes a record of the rest.
func (o *order) readAsSum() bool {
	recorded := 0
	for _, rec := range o.records() {
		recorded += rec.amount
	}
	return o.payment.summed() || (o.payment.sale != nil && recorded >= o.payment.charged-o.payment.sale.lowered)
}

// mayBeCopied reports whether the program may take a record for the copy of a refund that it is not about.
func (w *walk) mayBeCopied(o *order, r *payout, rec *record) bool {
	if r == rec.money || r.dispute {
		return false
	}
	if slices.Contains(rec.apart, r) {
		return !r.stands() && o.repeatsASum(rec)
	}
	sentAfterItsDate := r.key != "" && r.payment.gateway.firstTry(r.key).After(rec.at.Add(clearlyLater))
	onOneClock := w.placedAtShop(r.evidence) || (!o.misdated && !o.adrift)
	if sentAfterItsDate && rec.dated && onOneClock {
		return false
	}
	own := o.recordOf(r)
	hasItsOwn := own != nil && own.heard() && !own.deleted
	return !hasItsOwn && (r.amount == rec.amount || o.readAsSum())
}

// repeatsASum reports whether a record has brought the shop's sum back to an earlier one. Its message then looks just like
// the earlier one, which may come twice and late.
func (o *order) repeatsASum(rec *record) bool {
	if !o.payment.summed() || rec.heardIn == nil {
		return false
	}
	return slices.ContainsFunc(o.payment.sale.letters, func(l *letter) bool { return l.at.Before(rec.at) && l.sum == rec.heardIn.sum })
}

// clearlyLater is more than the clocks of a shop and a box differ while both are right.
const clearlyLater = 10 * time.Minute

// hiddenCash lists the cash that the program may take for the copy of another refund.
func (w *walk) hiddenCash(o *order) (cash []*payout) {
	others := slices.Clone(o.payment.payouts)
	if w.copiesNothing(o) { // its staff still record the cash that they have noted, as the program asks them to
		others = those(others, func(r *payout) bool { return r.id == "" && r.act != "" })
	}
	for _, rec := range o.records() {
		if rec.money == nil || rec.money.id != "" || rec.explained {
			continue
		}
		i := slices.IndexFunc(others, func(r *payout) bool { return w.mayBeCopied(o, r, rec) })
		if i < 0 {
			continue
		}
		cash = append(cash, rec.money)
		if !o.readAsSum() { // one refund has one copy
			others = slices.Delete(others, i, i+1)
		}
	}
	return cash
}

// leeway is by how much the program's sum may be too low, and too high.
func (w *walk) leeway(o *order) (low, high int) {
	for _, cash := range w.hiddenCash(o) {
		low += cash.amount
	}
	for _, rec := range o.records() {
		failedUnseen := rec.money != nil && !rec.money.stands() && !rec.vouched && rec.nameless()
		if !rec.explained && (rec.money == nil || failedUnseen) {
			high += rec.amount
		}
	}
	return low, high
}

// isUnconfirmable reports whether a refund of the program's is pending at a gateway that has neither a list nor a webhook for that
// state, its response was lost, and an operator is asked about its ticket.
func (o *order) isUnconfirmable(r *payout) bool {
	isResponseLost := r.key != "" && r.respondedAt.IsZero()
	isUnreported := r.state == pending && r.toldAt.IsZero() && !o.payment.gateway.lists
	isInReview := slices.ContainsFunc(o.tickets, func(t ticket) bool { return t.Key == r.ticket && t.inReview() })
	return isResponseLost && isUnreported && isInReview
}

func (o *order) missesOnlyUnconfirmable() bool {
	return o.misread < 0 && o.misread == -o.payment.back(o.isUnconfirmable)
}

// judgeSums holds for an order of which the program has heard everything. A sum that is wrong is a fault, unless the shop's
// records can't be told from the truth. It is then counted, if the program asks nothing that would bring a person to look.
func (w *walk) judgeSums(o *order) {
	if !o.stated {
		return
	}
	s := o.statement
	o.misread = int(s.GivenBack+s.UnderWay) - o.got()
	low, high := w.leeway(o)
	switch {
	case w.lostBook(o.id):
	case o.missesOnlyUnconfirmable():
		w.pardon(o, lostResponse)
	case o.misread < -low || o.misread > high:
		w.fault(o, wrongSum, "it says that %d have gone back or are on their way, not %d\n%s", o.got()+o.misread, o.got(), w.statementText(o))
	case o.misread == 0 || slices.ContainsFunc(s.Questions, question.aboutSums):
	case o.misread < 0:
		w.pardon(o, lookalike)
	default:
		w.pardon(o, emptyRecord)
	}
}

// asShown is the order as it would be if the program's sum were right. All other figures and views must agree with that.
func (o *order) asShown() *order {
	if o.misread == 0 {
		return o
	}
	shown, payment := *o, *o.payment
	if o.missesOnlyUnconfirmable() {
		payment.payouts = slices.DeleteFunc(slices.Clone(payment.payouts), o.isUnconfirmable)
	} else {
		payment.payouts = append(slices.Clip(payment.payouts), &payout{amount: o.misread, state: succeeded})
	}
	shown.payment = &payment
	return &shown
}
