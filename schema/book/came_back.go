package book

import (
	"cmp"
	"slices"

	"comanda/schema/money"
)

// CameBack is one moment at which a part of a sale was undone.
type CameBack struct {
	At     int64
	Amount money.Amount
	Lines  []Line
	Ends   bool // the order was cancelled or taken back, so nothing of it is sold from then on
	Unsent bool // its lines were called off, so they are no loss even if nothing is put back
}

// CameBack lists the order's returns, the refunds that pay none, and its end, oldest first. A return counts when it is
// promised, like its articles.
func (s Statement) CameBack() (all []CameBack) {
	for _, r := range s.Returns {
		if r.Promise == Undone || r.Completes != "" {
			continue
		}
		back := CameBack{At: r.At, Amount: r.Amount, Lines: r.Lines, Ends: r.Cause == ForTakingBack, Unsent: r.Cause == ForCancellation}
		if r.Promise != Stands {
			back.Amount = r.Paid
		}
		all = append(all, back)
	}
	for _, e := range s.work.live() {
		lines := s.work.ownLines(e)
		amount := e.Free
		if e.Way == ByDebt { // no money has moved, so none of it is free
			amount = e.Amount
		}
		saysNothing := amount.IsZero() && len(lines) == 0
		if !e.Counts || e.OrderID != s.OrderID || saysNothing {
			continue
		}
		all = append(all, CameBack{At: e.At, Amount: amount, Lines: lines})
	}
	if s.Cancelled && !s.Trashed {
		all = append(all, CameBack{At: s.CancelledAt, Ends: true})
	}
	slices.SortStableFunc(all, func(a, b CameBack) int { return cmp.Compare(a.At, b.At) })
	return all
}
