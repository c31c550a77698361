package receipt

import (
	"crypto/sha256"
	"fmt"
	"slices"

	"comanda/store/shop"
	"comanda/store/views"
)

// Seal is the retain.Seal of receipts. An order that is doubled or contradicts itself counts as open: its rows are evidence.
func Seal(s views.Story) (sum []byte, open string) {
	r := Of(s)
	switch r.Verdict.Code {
	case InProgress, AtTarget, NeedsPerson, RunsUnfinished, RunsWaiting, Owing, PaidTwice, MaybePaidTwice, Overpaid, Doubled, Contradiction:
		return nil, r.Verdict.Text
	}
	hash := sha256.Sum256([]byte(r.Text))
	return hash[:], ""
}

func prunedLines(p *shop.Pruned) []string {
	if p == nil {
		return nil
	}
	lines := []string{fmt.Sprintf("pruned %s whole_receipt_sha256=%s", instant(p.At), p.ReceiptSHA256)}
	for _, t := range p.Tickets {
		lines = append(lines, fmt.Sprintf("pruned ticket %d %s key=%s receipt=%s refund=%s", t.ID, quote(t.Key), quote(t.WireKey), quote(t.Receipt), quote(t.Refund)))
	}
	return lines
}

// prunedSuccess returns the remains of the attempts by which a target confirmed a key's effect.
func (f facts) prunedSuccess(key string) (shop.PrunedTicket, bool) {
	if f.Pruned != nil && f.ledger[key].How == "remote" {
		for _, t := range f.Pruned.Tickets {
			if t.Key == key {
				return t, true
			}
		}
	}
	return shop.PrunedTicket{}, false
}

// prunedOwnSuccess reports whether a target confirmed an application's ticket whose attempts are gone. Only the ledger
// tells of that.
func (f facts) prunedOwnSuccess(key string) bool {
	_, pruned := slices.BinarySearch(f.PrunedKeys, key)
	return pruned && f.ledger[key].How == "remote"
}
