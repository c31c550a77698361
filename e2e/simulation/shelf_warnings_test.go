//go:build integration

package simulation

import (
	"fmt"
	"slices"
)

// The shelf's staff refund an article again, or only seem to, and its judge weighs the warnings that follow.

// pressFor has the shop's button pay for pieces of a line, without restocking.
func (w *walk) pressFor(p *purchase, l *webLine, pieces, amount int) {
	p.byButton += amount
	p.oddlyRefunded = true
	w.tellOf(p, "the shop's button refunds %d %s for %d", pieces, l.product.name, amount)
	r := &webRefund{amount: amount, paidOut: true, lines: []refundedLine{{l, pieces, amount}}}
	w.shelf.refund(p.web, r, false)
}

// boughtAtShop chooses a line of an order that was paid by card and never edited. amount is what is to go back for a line, or
// 0 if it does not fit.
func (w *walk) boughtAtShop(amount func(*purchase, *bought) int) (*purchase, *bought) {
	fitting := func(p *purchase) []*bought {
		return those(p.items, func(b *bought) bool {
			return !b.ware.unmanaged && amount(p, b) > 0 && p.givenBack()+amount(p, b) < p.total()
		})
	}
	p := w.purchase(func(p *purchase) bool {
		return p.web.method == byCard && p.goesOn() && !p.repriced && !p.oddlyRefunded && len(fitting(p)) > 0
	})
	if p == nil {
		return nil, nil
	}
	return p, oneOf(w, fitting(p)...)
}

// pressAgain refunds the rest of a line, and one piece that has been paid back already.
func (w *walk) pressAgain() bool {
	p, b := w.boughtAtShop(func(p *purchase, b *bought) int {
		if b.returned == 0 || p.web.paidOutForProgram() < p.promised {
			return 0
		}
		return (b.quantity - b.returned + 1) * b.ware.price
	})
	if p == nil {
		return false
	}
	rest := b.quantity - b.returned
	b.comeBack(rest, false)
	p.overpaid = b.ware
	w.pressFor(p, p.web.lineOf(b.ware.product), rest+1, (rest+1)*b.ware.price)
	return true
}

// pressInParts names a whole line twice, each time for half of its price.
func (w *walk) pressInParts() bool {
	p, b := w.boughtAtShop(func(_ *purchase, b *bought) int {
		if b.returned > 0 {
			return 0
		}
		return b.quantity * b.ware.price
	})
	if p == nil {
		return false
	}
	b.comeBack(b.quantity, false)
	for range 2 {
		w.pressFor(p, p.web.lineOf(b.ware.product), b.quantity, b.quantity*b.ware.price/2)
	}
	return true
}

func (w *walk) pressForStrangeLine() bool {
	const amount = 10
	p, _ := w.boughtAtShop(func(*purchase, *bought) int { return amount })
	if p != nil {
		w.pressFor(p, &webLine{id: w.shelf.newID(), product: &product{id: 99, sku: strangeSKU, name: "Otra cosa"}}, 1, amount)
	}
	return p != nil
}

// refundsBehind lists the shop's refunds that a question shows.
func (p *purchase) refundsBehind(page orderPage, q question) []*webRefund {
	return those(p.web.refunds, func(r *webRefund) bool {
		return slices.ContainsFunc(q.reports(), func(seq int) bool {
			m := page.report(seq)
			return m.OwnID == fmt.Sprint(r.id) || m.GatewayID == fmt.Sprint(r.id)
		})
	})
}

func (r *webRefund) names(w *ware) bool {
	return w != nil && slices.ContainsFunc(r.lines, func(back refundedLine) bool { return back.line.product == w.product })
}

// namesOtherArticles reports whether two refunds both name articles of the order, and share none.
func (r *webRefund) namesOtherArticles(other *webRefund) bool {
	for _, mine := range r.lines {
		for _, theirs := range other.lines {
			if mine.line.product == theirs.line.product || mine.line.product.sku == strangeSKU {
				return false
			}
		}
	}
	return len(r.lines) > 0 && len(other.lines) > 0
}

// weighAtShelf is weigh for the shelf, whose only double payment is an article that is refunded again.
func (w *walk) weighAtShelf(p *purchase, page orderPage, q question) falseWarning {
	if q.aboutArticle() {
		if p.overpaid != nil && slices.Contains(p.overpaid.names, q.SKU) {
			return falseWarning{}
		}
		return withinItsLine
	}
	var t ticket
	w.box.get(fmt.Sprint("/api/tickets/", q.TicketID), &t)
	ours := firstOf(p.web.refunds, func(r *webRefund) bool { return r.id == w.shelf.carriedOut[t.WireKey] })
	if ours == nil {
		return nothingSent
	}
	verdict := doubt("a person's note of other money")
	for _, other := range p.refundsBehind(page, q) {
		switch {
		case other == ours:
			verdict = withItself
		case other.names(p.overpaid) && ours.names(p.overpaid):
			return falseWarning{}
		case !other.shown:
			return doubt("a record without a date")
		case other.namesOtherArticles(ours):
			verdict = otherArticles
		case other.paidOut && w.laterByOneClock(ours.evidence, other.at):
			verdict = datedLater
		case other.at.After(ours.at.Add(rounding)):
			return doubt("a later refund at the shop, and no dated response to ours")
		default:
			return doubt("a refund of other pieces at the shop, before or with ours")
		}
	}
	return verdict
}

// readQuestion counts a question of an order's page, and judges it.
func (w *walk) readQuestion(p *purchase, page orderPage, q question) {
	p.askedToRecord = p.askedToRecord || q.Topic == "record"
	if !q.warns() {
		w.click(p, q.Topic, q.Text, p.needs(page, q))
		return
	}
	verdict := w.weighAtShelf(p, page, q)
	isTrue := verdict.kind == ""
	p.warned = p.warned || (isTrue && q.aboutArticle())
	if !w.countClick(p, q.Topic, q.Text, isTrue) || isTrue {
		return
	}
	w.counts.add(falsePrefix + verdict.kind)
	w.tellOf(p, "  that is false: %s", verdict.kind)
	if verdict.ruledOut {
		w.faultOf(p, falseAlarm, "%s: %s\n%v", verdict.kind, q.Text, w.box.read(p.path("/statement")))
	}
}

// judgeOverpaid wants a warning about an article that was refunded again, once the program has heard everything.
func (w *walk) judgeOverpaid(p *purchase) {
	linesUnread := !p.warned && slices.ContainsFunc(p.web.refunds, func(r *webRefund) bool { return !r.byProgram && !r.shown })
	matter := fmt.Sprint(articleAgain, linesUnread)
	if p.overpaid == nil || p.sighted[matter] {
		return
	}
	p.sighted[matter] = true
	switch {
	case p.warned:
		w.counts.add(reportedPrefix + articleAgain)
	case linesUnread:
		w.counts.add(unknowablePrefix + unreadLines)
	default:
		w.counts.add(unreportedPrefix + articleAgain)
		w.faultOf(p, silence, "%s: %s\n%v", articleAgain, p.overpaid.name, w.box.read(p.path("/statement")))
	}
}
