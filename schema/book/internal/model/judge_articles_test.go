package model

import (
	"slices"

	"comanda/schema/book"
)

// judgeArticles wants a warning once comanda has been shown that more went back for an article than it cost.
func (w *world) judgeArticles(s *book.Statement) {
	if !w.byLine {
		return
	}
	for _, sku := range []string{coffee, tea} {
		shown := w.sum(func(p *payout) bool { return p.goods.sku == sku && p.stands() && w.isShownWithGoods(p) })
		if w.mayBeClosed() { // only the shop's own records are surely different money then
			shown = w.sum(func(p *payout) bool {
				return p.goods.sku == sku && p.stands() && w.hasLines(p) && w.isShownWithGoods(p)
			})
		}
		if shown <= w.lineTotal(sku) {
			continue
		}
		warns := func(q book.Question) bool {
			return (q.Topic == book.AskTwice && (q.SKU == sku || q.SKU == "")) || q.Topic == book.AskOverpaid
		}
		if !w.wasTold(s, 0, warns) && !w.failureMayBeMistaken() {
			w.breaks(articleIsTold, "comanda knows of %d that went back for %s, which cost %d, and tells nobody.", shown, sku, w.lineTotal(sku))
		}
	}
}

// mayBeClosed reports whether the shop's records come to the order's total, so that the last may be a sum of other refunds.
func (w *world) mayBeClosed() bool {
	recorded := 0
	for _, r := range w.records {
		isKnownToHaveFailed := r.named && r.of.heardState == book.Failed
		if r.heard != 0 && !isKnownToHaveFailed {
			recorded += r.amount
		}
	}
	return recorded == w.total
}

func (w *world) hasLines(p *payout) bool {
	return slices.ContainsFunc(w.told, func(t told) bool { return t.of == p && t.goods == p.goods })
}

// isShownWithGoods reports whether comanda knows a payout and its articles, and can't take it for other money for them.
func (w *world) isShownWithGoods(p *payout) bool {
	paysNoMoreThanOwed := p.credited && !slices.ContainsFunc(w.promises, func(r *promise) bool { return r.first == p.pays && r != p.pays })
	if p.knownAsOurs() || paysNoMoreThanOwed {
		return true
	}
	if p.isOurs() || !w.hasLines(p) {
		return false
	}
	return !w.mayPassForCopy(p)
}

// mayPassForCopy reports whether a payout's record looks just like one of other money that lacks its own.
func (w *world) mayPassForCopy(p *payout) bool {
	mayBeSendInDoubt := slices.ContainsFunc(w.promises, func(r *promise) bool { return w.ticket(r).Unknown && r.amount == p.amount })
	if mayBeSendInDoubt {
		return true
	}
	isPaidOut := slices.ContainsFunc(w.told, func(t told) bool { return t.record == p.record && t.state == book.Done })
	// Nameless records can change places, so the money that it fits need not be the one that lacks a record.
	var fitsSome, someLacksRecord bool
	for _, other := range w.payouts {
		if other == p || other.amount != p.amount || other.heard == 0 {
			continue
		}
		forOtherArticle := other.goods.isOfOrder() && other.goods.sku != p.goods.sku
		fitsSome = fitsSome || !other.knownAsOurs() || (!isPaidOut && !forOtherArticle)
		hasRecord := other.record != nil && other.record.of == other && other.record.heard != 0
		someLacksRecord = someLacksRecord || !hasRecord || !other.stands()
	}
	return fitsSome && someLacksRecord
}
