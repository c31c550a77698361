package book

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"comanda/schema/money"
)

// The decision on an order never changes. What its shop makes of the order later stands beside it, in remarks: new lines, a
// new total, a hold, a cancellation and its end.

// The Word of a remark.
const (
	netLines = "net"   // of Edited: the shop has taken the articles of its refunds out of the lines
	InTrash  = "trash" // of Cancelled: the order was only moved to the trash
)

// EditedTo is the remark that a shop's order now has these lines. at is the time at the shop, or 0. Net lines lack the
// articles of the shop's refunds, which must be in the book before the remark.
func EditedTo(lines []Line, net bool, at int64) Remark {
	r := Remark{Says: Edited, With: at}
	if net {
		r.Word = netLines
	}
	for _, l := range lines {
		r.Names = append(r.Names, l.Quantity.String()+" "+l.SKU)
	}
	return r
}

// namedLines reads the lines of the remarks Edited and Added.
func namedLines(r Remark) []Line {
	all := make([]Line, len(r.Names))
	for i, name := range r.Names {
		number, sku, _ := strings.Cut(name, " ")
		all[i].SKU = sku
		all[i].Quantity, _ = money.Parse(number) // an unreadable quantity is none
	}
	return all
}

// Edition is the sequence number of the order's newest edit at its shop, or 0.
func (s Statement) Edition() int64 { return s.work.newest(Edited).Seq }

// Worth is the amount to which Articles add up, with shipping and discounts. Of an edited order that is its new total,
// unless the shop has taken returned articles out of it: Articles still has those.
func (s Statement) Worth() money.Amount {
	switch {
	case s.Total == nil:
		return s.Amount
	case s.work.someUnlisted:
		return money.Max(*s.Total, s.Amount)
	}
	return *s.Total
}

// pieces are quantities by SKU.
type pieces map[string]money.Amount

// editedQuantities are the quantities of the shop's newest version, before any return. name gives the SKU by which the
// order knows a line.
//
// A return counts once, whatever the shop makes of it. Of three mugs one comes back, and the shop has no record of that.
// Staff then lower the order to two: that is the same mug, so the order still has three, of which one is back. Had the shop
// recorded the return, staff would have seen it, and the edit would be a further mug.
func (w *work) editedQuantities(name func(Line) string) (last, mirrored pieces) {
	last, mirrored = pieces{}, pieces{}
	for _, l := range w.Order.Lines {
		last[l.SKU] = l.Quantity
	}
	var recorded pieces
	for _, edit := range w.Remarks {
		if edit.Says != Edited {
			continue
		}
		now := pieces{}
		for _, l := range namedLines(edit) {
			now[l.SKU] = l.Quantity
		}
		recorded = nil
		if edit.Word == netLines {
			recorded = w.recordedBefore(edit.Seq, name)
		}
		for sku, quantity := range recorded {
			now[sku] = now[sku].Add(quantity)
		}
		for sku, unrecorded := range w.unrecordedBefore(edit.Seq, name) {
			fewer, more := last[sku].Less(now[sku]), now[sku].Less(last[sku])
			mirrored[sku] = money.Min(mirrored[sku].Add(fewer).Less(more), unrecorded)
		}
		last = now
	}
	w.listed, w.mirrored = maps.Clone(last), mirrored
	w.someUnlisted = len(recorded) > 0
	for sku, quantity := range mirrored {
		last[sku] = last[sku].Add(quantity)
		w.someUnlisted = w.someUnlisted || !quantity.IsZero()
	}
	return last, mirrored
}

// shopsRecord is the shop's first report of a refund that names its articles.
func (e *entry) shopsRecord() (Movement, bool) {
	i := slices.IndexFunc(e.Movements, func(m Movement) bool { return m.Teller == Shop && len(m.Lines) > 0 })
	if i < 0 {
		return Movement{}, false
	}
	record := e.Movements[i]
	record.Lines = e.newestLines(record)
	return record, true
}

// recordedBefore are the pieces that the shop's own records had as given back at a sequence number.
func (w *work) recordedBefore(seq int64, name func(Line) string) pieces {
	all := pieces{}
	for _, e := range w.live() {
		record, found := e.shopsRecord()
		if !found || record.Seq > seq || !e.standsForGoods() {
			continue
		}
		for _, l := range record.Lines {
			all[name(l)] = all[name(l)].Add(l.Quantity)
		}
	}
	return all
}

// standsForGoods reports whether the articles of a refund are counted as back, by itself or by the return that it is for.
func (e *entry) standsForGoods() bool { return e.Counts || len(e.Pays) > 0 }

// unrecordedBefore are the pieces of the returns before a sequence number whose articles the shop has no record of.
func (w *work) unrecordedBefore(seq int64, name func(Line) string) pieces {
	all := pieces{}
	for _, r := range w.Returns {
		recorded := slices.ContainsFunc(w.live(), func(e *entry) bool {
			_, found := e.shopsRecord()
			return found && slices.Contains(e.Pays, r.Key)
		})
		if r.Promise == Undone || r.Seq > seq || recorded {
			continue
		}
		for _, l := range r.Lines {
			all[name(l)] = all[name(l)].Add(l.Quantity)
		}
	}
	return all
}

// readVersion fills in the hold and the total of the shop's newest version.
func (w *work) readVersion() {
	s := w.statement
	s.OnHold = w.newest(OnHold, OffHold).Says == OnHold && !s.Cancelled
	total := w.newest(NewTotal)
	if total.Seq == 0 || s.Edition() == 0 || total.Amount.Equal(s.Amount) {
		return
	}
	s.Total = new(total.Amount.Like(s.Amount))
	if w.someUnlisted {
		return
	}
	// The new total still has the articles that came back before it. Of three mugs at 100 one was refunded, and the order
	// is then lowered to two: the customer keeps one, so 100 of the 200 that the shop holds were paid beyond it.
	stillCosts := total.Amount.Less(w.debt).Less(w.refundedGoodsBefore(total.Seq))
	beyond := money.Min(w.held.Less(w.gone).Less(s.Owed).Less(stillCosts), w.held.Less(total.Amount.Less(w.debt)))
	s.Beyond = money.Max(s.Beyond, money.Min(beyond, s.Left))
}

// refundedGoodsBefore is the money that went back before a sequence number, for articles that the order still lists.
func (w *work) refundedGoodsBefore(seq int64) (sum money.Amount) {
	listed, name := maps.Clone(w.listed), w.statement.namer()
	for _, r := range w.Returns {
		if r.Promise == Stands && r.Seq < seq {
			sum = sum.Add(listed.takeShare(r.Money(), r.Lines, name))
		}
	}
	for _, e := range w.counted {
		if e.ID < seq {
			sum = sum.Add(listed.takeShare(e.Free, w.ownLines(e), name))
		}
	}
	return sum
}

// takeShare takes the pieces of a refund out of those that are listed, and returns the share of its amount that was for them.
// The book has no prices, so of several articles the one that is listed least sets that share. That never asks for too much.
func (listed pieces) takeShare(amount money.Amount, lines []Line, name func(Line) string) money.Amount {
	if len(lines) == 0 {
		return money.Amount{}
	}
	share := amount
	for _, l := range lines {
		taken := money.Min(l.Quantity, listed[name(l)])
		if l.Quantity.Above(taken) {
			share = money.Min(share, amount.Of(taken, l.Quantity, amount.Places()))
		}
		if !taken.IsZero() {
			listed[name(l)] = listed[name(l)].Sub(taken)
		}
	}
	return share
}

// askOfEdit holds the rule that an edit needs a person only for its money. A paid order of 300 is lowered to 200, so 100
// may have to go back. Or it is raised to 400, and no payment and no debt that comanda knows covers the further 100. An
// order that is paid on delivery follows its total by itself, and so does a debt that falls.
func (w *work) askOfEdit() []Question {
	s, total := w.statement, w.newest(NewTotal)
	neverSold := w.Order.Standing == Refused && w.Order.Unpaid
	if s.Edition() == 0 || total.Seq == 0 || s.Cancelled || neverSold {
		return nil
	}
	ask := func(t Topic, amount money.Amount, text string) []Question {
		return []Question{{ID: questionID(t, total.Seq), Topic: t, Amount: amount, Answers: []Action{ActSeen}, Text: fmt.Sprintf(text, w.say(amount))}}
	}
	if !s.Beyond.IsZero() && !w.uncollected {
		return ask(AskCheaper, s.Beyond, "the shop has lowered this order, and %s were paid beyond its new total: give them back, unless the customer has got them")
	}
	more := w.unpaidRaise(total)
	if !more.IsZero() {
		return ask(AskDearer, more, "the shop has raised this order, and no payment or debt that comanda knows covers %s of it: see that the customer pays them")
	}
	return nil
}

// OpenDifference is Beyond until a person has seen to it. The customer may have got it in a way that nobody has noted then.
func (s Statement) OpenDifference() money.Amount {
	if !slices.ContainsFunc(s.Questions, func(q Question) bool { return q.Topic == AskCheaper }) {
		return money.Amount{}
	}
	return s.Beyond
}

// charged is what the customer has paid or is to pay, before any return. A debt falls with the order's total, and does not
// rise again.
func (w *work) charged() money.Amount {
	if !w.onCredit {
		return w.held
	}
	charged := w.Order.Amount
	paidUp := w.newest(PaidUp).Seq
	for _, r := range w.Remarks {
		whileOwed := paidUp == 0 || r.Seq < paidUp
		if r.Says == NewTotal && whileOwed {
			charged = money.Min(charged, money.Max(r.Amount, w.statement.Deposit))
		}
	}
	return charged
}

// isOnlyTrashed reports whether the order stands cancelled for no other reason than that it is in the shop's trash.
func (w *work) isOnlyTrashed() bool {
	return w.cancellation().Word == InTrash && w.newest(Cancelled, Released).Word == InTrash
}
