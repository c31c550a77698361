package receipt

import (
	"cmp"
	"encoding/json"
	"slices"

	"comanda/schema/book"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// The states of a refund, as a customer is told them.
const (
	RefundConfirmed = "confirmed" // by the gateway
	RefundNoted     = "noted"     // by the shop
	RefundCredited  = "credited"  // it lowered a debt
	RefundDeducted  = "deducted"  // from an unpaid order that is on no account
	RefundSimulated = "simulated"
	RefundWaiting   = "waiting"
	RefundUnclear   = "unclear"
	RefundFailed    = "failed"
	RefundDropped   = "dropped"  // discarded
	RefundDisputed  = "disputed" // a chargeback that the bank has not decided
	RefundByBank    = "by_bank"  // a chargeback
)

// Refund is one refund of an order, for its customer.
type Refund struct {
	Kind      string // "whole", "part", "account" or "chargeback"
	Amount    string // in the order's currency
	State     string
	At        int64  // when it was made, or else asked for; 0 if unknown
	Reference string // the gateway's id of it, or ""
	Lines     []shop.PartLine
	Way       string // "cash" or "transfer"; "" for any other

	seq int64
}

// Made reports whether the customer has been given the amount.
func (r Refund) Made() bool {
	return slices.Contains([]string{RefundConfirmed, RefundNoted, RefundCredited, RefundDeducted, RefundByBank}, r.State)
}

// Open reports whether the refund may yet be confirmed.
func (r Refund) Open() bool {
	return r.State == RefundWaiting || r.State == RefundUnclear || r.State == RefundDisputed
}

// Stated lists an order's refunds in the order in which they were promised or became known: those that count, whoever made
// them, the debt that was taken off, and the money that returns still lack. onAccount says that the order has drawn an
// account down.
func Stated(s book.Statement, onAccount bool) []Refund {
	l := lister{s, map[string]bool{}}
	all := slices.Concat(l.reductions(onAccount), l.moved(), l.lacking())
	slices.SortStableFunc(all, func(a, b Refund) int { return cmp.Compare(a.seq, b.seq) })
	return all
}

type lister struct {
	book.Statement
	listed map[string]bool // the returns whose articles stand in the list
}

// of begins the entry for a return. Only the first one names its articles.
func (l lister) of(p book.Promised) Refund {
	if parent, completes := l.Return(p.Completes); completes {
		p = parent
	}
	r := Refund{Kind: "part", At: p.At, seq: p.Seq}
	if isWhole(p) || (p.Cause != book.ForPart && p.Amount.Equal(l.Amount)) {
		r.Kind = "whole"
	}
	if !l.listed[p.Key] {
		r.Lines, l.listed[p.Key] = partLines(p.Lines), true
	}
	return r
}

// isWhole reports whether a return is an order's own refund.
func isWhole(p book.Promised) bool {
	return p.Cause == book.ForRefusal || p.Cause == book.ForTakingBack
}

func partLines(lines []book.Line) (all []shop.PartLine) {
	for _, l := range lines {
		all = append(all, shop.PartLine{SKU: l.SKU, Quantity: json.Number(l.Quantity.String())})
		if !l.PutBack.IsZero() {
			all[len(all)-1].PutBack = json.Number(l.PutBack.String())
		}
	}
	return all
}

// reductions leaves out the debt of an order that was taken back, whose paper says that nothing was charged.
func (l lister) reductions(onAccount bool) (all []Refund) {
	for _, less := range l.Reduced {
		r := Refund{State: RefundDeducted}
		if p, promised := l.Return(less.Return); promised && isWhole(p) {
			continue
		} else if promised {
			r = l.of(p)
			if onAccount {
				r.State = RefundCredited
			}
		}
		r.Kind, r.Amount, r.At, r.State = "account", less.Amount.String(), less.At, cmp.Or(r.State, RefundDeducted)
		all = append(all, r)
	}
	return all
}

func (l lister) moved() (all []Refund) {
	for _, made := range l.Refunds {
		if !made.Counts || made.Way == book.ByDebt || made.Amount.IsZero() {
			continue
		}
		r := Refund{Kind: "whole", seq: made.ID}
		if i := slices.IndexFunc(l.Returns, func(p book.Promised) bool { return slices.Contains(made.Pays, p.Key) }); i >= 0 {
			r = l.of(l.Returns[i])
		} else if i := slices.IndexFunc(made.Movements, func(m book.Movement) bool { return len(m.Lines) > 0 }); i >= 0 {
			r.Lines = partLines(made.Movements[i].Lines)
		}
		if made.Kind == book.Chargeback {
			r.Kind = string(book.Chargeback)
		}
		if made.Way.ByHand() {
			r.Way = string(made.Way)
		}
		r.Amount, r.State, r.At, r.Reference = made.Amount.String(), stateOf(made), made.At, made.Reference
		all = append(all, r)
	}
	return all
}

// stateOf says "confirmed" only on the word of a gateway.
func stateOf(r book.Refund) string {
	confirms := func(m book.Movement) bool {
		return m.State == book.Done && (m.Teller == book.Comanda || m.Teller == book.Gateway)
	}
	switch {
	case r.Kind == book.Chargeback && r.State == book.Pending:
		return RefundDisputed
	case r.Kind == book.Chargeback:
		return RefundByBank
	case r.Way == book.Simulated:
		return RefundSimulated
	case r.State == book.Pending:
		return RefundWaiting
	case slices.ContainsFunc(r.Movements, confirms):
		return RefundConfirmed
	}
	return RefundNoted
}

func (l lister) lacking() (all []Refund) {
	for _, p := range l.Returns {
		amount, state := p.Lacks, RefundUnclear
		inDoubt := func(t book.Ticket) bool { return t.Key == p.Key && t.Unknown }
		switch {
		case !p.Waived.IsZero():
			amount, state = p.Waived, RefundDropped
		case amount.IsZero():
			continue
		case p.Status == outbox.StatusPending || p.Status == outbox.StatusProcessing:
			state = RefundWaiting
		case p.Status == outbox.StatusDead && !slices.ContainsFunc(l.Facts().Tickets, inDoubt):
			state = RefundFailed
		}
		r := l.of(p)
		r.Amount, r.State = amount.String(), state
		all = append(all, r)
	}
	return all
}
