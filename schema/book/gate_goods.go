package book

import (
	"fmt"
	"slices"

	"comanda/schema/money"
)

// Goods is the kind of a ticket that moves no money.
type Goods int

// The kinds of such tickets.
const (
	LineOut     Goods = iota // takes a line out of the stock
	LineBack                 // puts stock back
	OtherTicket              // any other effect in code
)

// GateGoods says why a ticket that moves no money must not leave, or returns "". made is its sequence number.
func (s Statement) GateGoods(kind Goods, key, sku string, made int64) string {
	if s.AtTill { // the customer has carried the goods out
		return ""
	}
	switch kind {
	case LineOut:
		return s.work.gateLineOut(key, sku)
	case LineBack:
		return s.work.gateLineBack(key, made)
	}
	return s.work.gateOther(key, made)
}

// gateLineOut holds the rule that no line leaves once the order is cancelled, or others have given back all its money.
// Nor does a line of five mugs leave of which one was given back: a person knows better what is to be sent.
func (w *work) gateLineOut(key, sku string) string {
	h := w.hold(key, nil)
	if h.Seq != 0 {
		return holdText(h)
	}
	confirmed := w.confirmed(key, AskStopped)
	if w.stopSeq > confirmed {
		return w.stopText()
	}
	if w.mayBeAllBackSince() > confirmed {
		return "all the money of this order may have gone back, and not all of it by comanda"
	}
	for _, a := range w.statement.Articles {
		if a.SKU == sku && a.Back.Above(a.PutBack) && confirmed == 0 {
			return fmt.Sprintf("%s of this article were given back before it went out", a.Back)
		}
	}
	return ""
}

// mayBeAllBackSince asks the certain reading whether all the money may have gone back, and not all of it by comanda. It
// returns since when, or 0.
//
// Of 1,000 we have sent 500, and the shop reports a nameless 500. The sums take that for a copy, but it may be the other
// half in cash. If we have sent all 1,000 ourselves, a record adds nothing. Cash that has paid a return is not ours,
// and what looks like the echo of a send in doubt is not known to be.
func (w *work) mayBeAllBackSince() int64 {
	var all, ours money.Amount
	var since int64
	for _, e := range w.certain {
		if !e.Counts {
			continue
		}
		var share money.Amount
		if e.Origin == Ours {
			share = e.Amount.Less(e.Free)
		}
		all = all.Add(e.Amount)
		if !w.mayHaveFailed(e) {
			ours = ours.Add(share)
		}
		if e.Amount.Above(share) {
			since = max(since, e.known)
		}
	}
	all = all.Less(w.newest(Netted).Amount)
	someIsLeft := !w.debt.IsZero() || w.held.Above(all)
	allIsOurs := !w.held.Above(ours)
	if someIsLeft || allIsOurs {
		return 0
	}
	return since
}

// mayHaveFailed reports whether a refund that we had a shop make may be one that has failed at the gateway. Then our 1,000
// are not known to be all that has gone back: the owner's 1,000 may have gone in their place.
func (w *work) mayHaveFailed(ours *entry) bool {
	if !ours.isKnownByNumber() {
		return false
	}
	return slices.ContainsFunc(w.certain, func(e *entry) bool {
		return e.State == Failed && e.onlyBy(Gateway) && e.Amount.Equal(ours.Amount) && e.known > ours.sentSeq
	})
}

// gateLineBack holds the rule that stock goes back once. A shop restocks when it cancels an order, so a release that was
// waiting then would be the second. No refund restocks, so no echo stops a release.
func (w *work) gateLineBack(key string, made int64) string {
	cancelled := w.cancellation().Seq
	if cancelled >= made && cancelled > w.confirmed(key, AskStopped) {
		return w.stopText()
	}
	return ""
}

// gateOther stops the other tickets that were waiting when the order was held or stopped. Later ones may tell of just that.
func (w *work) gateOther(key string, made int64) string {
	h := w.hold(key, nil)
	if h.Seq != 0 && made < h.Seq {
		return holdText(h)
	}
	if w.stopSeq >= made && w.stopSeq > w.confirmed(key, AskStopped) {
		return w.stopText()
	}
	return ""
}

func (w *work) stopText() string {
	switch {
	case w.cancellation().Seq != 0:
		return "the shop has cancelled this order"
	case w.statement.Cancelled:
		return "this order was cancelled"
	}
	return "all the money of this order has gone back outside comanda"
}
