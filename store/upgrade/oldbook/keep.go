package oldbook

import (
	"fmt"
	"slices"
	"strings"

	"comanda/schema/book"
	"comanda/schema/money"
)

// State is an order's statement by the old reading, without articles and questions. It has fields only: its methods
// belong to today's reading, and must not be called.
func State(f book.Facts) book.Statement { return *state(f).statement }

// Keep returns the remarks under which today's reading shows an order as the old one did. It returns none if the order
// needs none, or if no join brings the old sums back. Each has the sequence number that follows the order's movements.
func Keep(f book.Facts) []book.Remark {
	if slices.ContainsFunc(f.Remarks, func(r book.Remark) bool { return r.Says == book.Kept }) {
		return nil
	}
	old := state(f)
	all := old.joins()
	if len(all) == 0 {
		return nil
	}
	// Days and receipts show each refund, so the sums alone are only the second best.
	for _, shown := range []func(book.Statement) string{sumsAndRefunds, sums} {
		want := shown(*old.statement)
		enough := func(kept []book.Remark) bool { return shown(book.State(With(f, kept))) == want }
		if enough(nil) {
			return nil
		}
		if enough(all) {
			return fewest(all, enough)
		}
	}
	return nil
}

// With adds remarks to a copy of some facts.
func With(f book.Facts, kept []book.Remark) book.Facts {
	f.Remarks = slices.Concat(f.Remarks, kept)
	return f
}

// SameSums reports whether two statements agree in all that has gone back, is owed and is left. Money in doubt is no part
// of that, since no join decides it.
func SameSums(a, b book.Statement) bool { return sums(a) == sums(b) }

func sums(s book.Statement) string {
	var text strings.Builder
	for _, a := range []money.Amount{s.Paid, s.ToCollect, s.GivenBack, s.Reported, s.Simulated, s.UnderWay, s.Outside, s.OffDebt, s.Owed, s.Owes,
		s.Waived, s.Left, s.Beyond, s.Overpaid, s.Voided} {
		fmt.Fprintln(&text, a.Short())
	}
	return text.String()
}

func sumsAndRefunds(s book.Statement) string {
	var text strings.Builder
	for _, r := range s.Refunds {
		fmt.Fprintln(&text, r.ID, r.Amount.Short(), r.Counts, r.State, r.At, r.Carried)
	}
	return sums(s) + text.String()
}

// mostThinned bounds the work of fewest, which reads the order once for each remark.
const mostThinned = 50

// fewest leaves out the remarks that change nothing, so that today's reading stays free to join those reports with later ones.
func fewest(kept []book.Remark, enough func([]book.Remark) bool) []book.Remark {
	if len(kept) > mostThinned {
		return kept
	}
	for i := len(kept) - 1; i >= 0; i-- {
		without := slices.Concat(kept[:i], kept[i+1:])
		if enough(without) {
			kept = without
		}
	}
	return kept
}

// joins has a remark for each report that is not ours, with what the old reading made of it. What a person has parted or
// joined holds in both readings, and needs none.
func (w *work) joins() (all []book.Remark) {
	var newest int64
	for _, m := range w.Movements {
		newest = max(newest, m.Seq)
	}
	for _, m := range w.Movements {
		e := w.byMovement[m.Seq]
		isSum := m.Kind == Sum && m.OwnID != AllBack
		isReport := m.Kind != Sum && e != nil && e.ID == m.Seq && e.Origin != Ours
		if !isSum && !isReport {
			continue
		}
		kept := book.Remark{Says: book.Kept, Refund: m.Seq, Seq: newest + 1, At: m.KnownAt, Carried: true}
		switch {
		case e == nil: // a sum that did not rise
		case w.lastWord(e, Parted, Joined).Seq != 0:
			continue
		case e.host != nil:
			kept.With = e.last().ID
		default:
			kept.Amount = w.joinedAmounts[e]
		}
		all = append(all, kept)
	}
	return all
}

// noteAmounts remembers the refunds as the joins have left them, before what was netted or came off a debt is taken off.
func (w *work) noteAmounts() {
	w.joinedAmounts = map[*entry]money.Amount{}
	for _, e := range w.entries {
		w.joinedAmounts[e] = e.Amount
	}
}
