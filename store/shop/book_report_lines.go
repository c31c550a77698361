package shop

import (
	"slices"

	"comanda/schema/book"
	"comanda/store/outbox"
)

// A refund target's list names an article by the SKU that it has today. Only the order's source translates that into the SKU
// under which it was sold, so the source's lines count, whichever report comes first.

func isFromRefundTarget(m book.Movement) bool { return outbox.Family(m.Source) == outbox.LedgerRefund }

// correctsSKUs reports whether a source names other SKUs for a refund than a target's list did.
func correctsSKUs(known, m book.Movement) bool {
	if !isFromRefundTarget(known) || isFromRefundTarget(m) || len(m.Lines) == 0 {
		return false
	}
	return !slices.EqualFunc(known.Lines, m.Lines, func(a, b book.Line) bool { return a.SKU == b.SKU })
}

// linesToBook are a movement's own lines, unless it comes from a target's list and the source has reported them already.
func linesToBook(known []book.Movement, m book.Movement) []book.Line {
	for _, k := range known {
		isSameRecord := k.Teller == m.Teller && k.OwnID != "" && k.OwnID == m.OwnID
		if isSameRecord && correctsSKUs(m, k) {
			return k.Lines
		}
	}
	return m.Lines
}
