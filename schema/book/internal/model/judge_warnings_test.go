package model

import (
	"slices"

	"comanda/schema/book"
)

// isFalseWarning reports whether a question warns of a double payment that the world's books do not have.
func (w *world) isFalseWarning(q book.Question) bool {
	if q.SKU != "" {
		return !w.isOverpaid(q.SKU)
	}
	returnIsOverpaid := slices.ContainsFunc(w.promises, func(r *promise) bool { return w.paidFor(r) > r.amount })
	return !returnIsOverpaid && !w.isOverpaid(coffee) && !w.isOverpaid(tea)
}

func (w *world) isOverpaid(sku string) bool {
	return w.sum(func(p *payout) bool { return p.goods.sku == sku && p.stands() }) > w.lineTotal(sku)
}

// judgeWarning allows a false warning only where comanda's evidence leaves a doubt.
func (w *world) judgeWarning(q book.Question) {
	if q.Topic != book.AskTwice || !w.isFalseWarning(q) {
		return
	}
	evidence := w.evidenceAgainst(q)
	if evidence != "" {
		w.breaks(warnsByEvidence, "%s, and comanda warns: %s", evidence, q.Text)
	}
}

// evidenceAgainst names what rules a warning out, or returns "".
func (w *world) evidenceAgainst(q book.Question) string {
	someHasFailed := slices.ContainsFunc(w.payouts, func(p *payout) bool { return !p.stands() })
	mayBeMixedUp := q.Maybe && slices.ContainsFunc(w.payouts, w.hasTwin) // a nameless record fits two refunds
	if q.SKU != "" && w.isPlain() && !someHasFailed && !mayBeMixedUp {
		return "All that went back for the article is within its price"
	}
	report := w.toldAt(q.Refund)
	if q.SKU != "" || report == nil || report.of == nil || report.teller == book.Person {
		return ""
	}
	r := w.promiseWithKey(q.Return)
	other := report.of
	ours := r.made
	switch {
	case len(w.payouts) == 1 && other.credited && report.teller == book.Gateway && !w.falseStatus:
		return "The only refund is the one that settled the return"
	case report.goods.isOfOrder() && r.first.goods.isOfOrder() && report.goods.sku != r.first.goods.sku:
		return "The record names other articles"
	case ours == nil || !ours.knownAsOurs() || !ours.stands() || other.isOurs():
		return ""
	case w.failureMayBeMistaken():
		return ""
	case w.isProvablyLater(report, ours):
		return "One clock dates the other refund after our answer"
	}
	return ""
}

// isProvablyLater reports whether one vendor's clock puts a report well after the answer to our send.
func (w *world) isProvablyLater(report *told, ours *payout) bool {
	other := report.of
	if report.date == 0 {
		return false
	}
	if report.teller == book.Shop {
		// A record may be late: cash is recorded at leisure, and the gateway knows better when its own refund was made.
		gatewayTells := slices.ContainsFunc(w.told, func(t told) bool { return t.of == other && t.teller == book.Gateway })
		mayBeASum := w.sums || w.recordedSum() >= w.total
		if w.plugIn == copiesNothing || gatewayTells || mayBeASum || other.noted != 0 {
			return false
		}
	}
	later := other.madeAt - ours.answered.truly
	took := ours.answered.truly - ours.began.truly
	oneBoot := ours.began.uptime.Boot == ours.answered.uptime.Boot
	if w.hasDated(report.teller, ours) && oneBoot && later > took+2*second {
		return true
	}
	// Only a report that comes at once shows that the header is not a proxy's.
	return w.hasRightHeader(report.teller, ours.answered) && later > 2*minute && w.cameAtOnce(report, ours.answered)
}
