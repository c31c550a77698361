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

// Stop says why a ticket that moves no money must not leave. The zero value lets it go.
type Stop struct {
	Ground   Ground
	Text     string // one English sentence
	Hold     Hold   // of ForHold
	Order    string // of the Hold SamePayment: the other order, or ""
	Outcome  string // of the Hold OtherDecision: that before the restore, or ""
	Quantity string // of ForArticleBack
}

// Ground is the kind of a Stop.
type Ground string

// The grounds.
const (
	ForHold           Ground = "held"
	ForShopsCancel    Ground = "shop_cancelled"
	ForCancel         Ground = "cancelled"
	ForAllBack        Ground = "all_back" // the money, outside comanda
	ForPerhapsAllBack Ground = "perhaps_all_back"
	ForArticleBack    Ground = "article_back"

	// The caller of StopOfHandover finds these.
	ForUntoldEnd  Ground = "untold_end"  // the order has ended, and no rule would tell of that
	ForUntoldHold Ground = "untold_hold" // it is on hold at its shop, and no rule would tell of that
	ForDispute    Ground = "disputed"
	ForNoAddress  Ground = "no_address"
	ForNoStreet   Ground = "no_street"
)

// GateGoods is the Text of StopOfGoods.
func (s Statement) GateGoods(kind Goods, key, sku string, made int64) string {
	return s.StopOfGoods(kind, key, sku, made).Text
}

// StopOfGoods says why a ticket that moves no money must not leave. made is its sequence number.
func (s Statement) StopOfGoods(kind Goods, key, sku string, made int64) Stop {
	if s.AtTill { // the customer has carried the goods out
		return Stop{}
	}
	if s.FollowsShop(key) { // a later change is followed by a movement of its own, which counts on this one
		return Stop{}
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
// Nor does a line of five mugs leave of which one was given back: a person knows better what is to be sent. That needs
// no person if the mug goes back into stock, since a release follows the line then.
func (w *work) gateLineOut(key, sku string) Stop {
	h := w.hold(key, nil)
	if h.Seq != 0 {
		return stopForHold(h)
	}
	confirmed := w.confirmed(key, AskStopped)
	if w.stopSeq > confirmed {
		return w.stopOfOrder()
	}
	if w.mayBeAllBackSince() > confirmed {
		return Stop{Ground: ForPerhapsAllBack, Text: "all the money of this order may have gone back, and not all of it by comanda"}
	}
	for _, a := range w.statement.Articles {
		cameBack := a.SKU == sku && a.Back.Above(a.PutBack)
		if cameBack && confirmed == 0 && !w.restockedByShop(a) {
			return Stop{Ground: ForArticleBack, Quantity: a.Back.String(), Text: fmt.Sprintf("%s of this article were given back before it went out", a.Back)}
		}
	}
	return Stop{}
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
// waiting then would be the second. That needs no person if the shop has said what it put back, and the trash puts back nothing.
func (w *work) gateLineBack(key string, made int64) Stop {
	if w.shopsCount().Seq != 0 || w.statement.Trashed {
		return Stop{}
	}
	cancelled := w.cancellation().Seq
	if cancelled >= made && cancelled > w.confirmed(key, AskStopped) {
		return w.stopOfOrder()
	}
	return Stop{}
}

// gateOther stops the other tickets that were waiting when the order was held or stopped. Later ones may tell of just that.
func (w *work) gateOther(key string, made int64) Stop {
	h := w.hold(key, nil)
	if h.Seq != 0 && made < h.Seq {
		return stopForHold(h)
	}
	if w.stopSeq >= made && w.stopSeq > w.confirmed(key, AskStopped) {
		return w.stopOfOrder()
	}
	return Stop{}
}

func (w *work) stopOfOrder() Stop {
	switch {
	case w.cancellation().Seq != 0:
		return Stop{Ground: ForShopsCancel, Text: "the shop has cancelled this order"}
	case w.statement.Cancelled:
		return Stop{Ground: ForCancel, Text: "this order was cancelled"}
	}
	return Stop{Ground: ForAllBack, Text: "all the money of this order has gone back outside comanda"}
}

func stopForHold(h Remark) Stop {
	stop := Stop{Ground: ForHold, Hold: Hold(h.Word), Outcome: outcomeOf(h), Text: holdText(h)}
	if stop.Hold == SamePayment && len(h.Names) > 0 {
		stop.Order = h.Names[0]
	}
	return stop
}
