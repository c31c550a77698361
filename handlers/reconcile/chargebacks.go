package reconcile

import (
	"regexp"
	"slices"

	"comanda/handlers/spreadsheet"
	"comanda/store"
)

var (
	chargebackType = regexp.MustCompile(`disput|chargeback|contracargo`)
	reversalType   = regexp.MustCompile(`revers|revert|cancel`)
	// Stripe's balance lists a dispute as an adjustment, under the dispute's id.
	disputeID = regexp.MustCompile(`^d[up]_`)
)

// readChargeback keeps a row that is a chargeback or its reversal, and reports whether it is. A row that can't be read
// is left out with the other rows that are no refunds.
func (r sheetReader) readChargeback(row spreadsheet.Row, line *Line, negative, readable bool) bool {
	kind, l := row.Cell(r.columns["type"]...).Text, *line
	key := spreadsheet.Key(kind)
	if hasStem(kind, notRefundStems) || key != "adjustment" && !chargebackType.MatchString(key) || r.readIDs(row, &l) != nil {
		return false
	}
	l.undoes = reversalType.MatchString(key) || key == "adjustment" && !negative
	if key == "adjustment" && !slices.ContainsFunc(l.ids[ofRefund], disputeID.MatchString) || !readable && !l.undoes {
		return false
	}
	if l.failed = l.undoes; !readable {
		l.Amount = ""
	}
	r.chargebacks = append(r.chargebacks, &l)
	return true
}

// compareChargebacks judges the statement's chargebacks alone: many downloads list none, so an absent one is no finding.
// They stay out of the totals, which are those of refunds.
func (r *Report) compareChargebacks(lines []*Line, known []*store.Refund, orderOf map[*Line]string, p period) {
	made, _ := splitFailed(lines)
	m := newMatcher(known)
	m.pair(made)
	left := len(lines)
	for _, l := range made {
		f := Finding{Kind: Extra, OrderID: orderOf[l], Ours: m.refundOf[l], Theirs: l}
		switch {
		case f.Ours == nil && f.OrderID == "" || l.at != 0 && !p.has(l.at):
			continue
		case f.Ours != nil && sameMoney(l, f.Ours):
			f.Kind = ""
		case f.Ours != nil:
			f.Kind, f.OrderID = Different, f.Ours.OrderID
		}
		left--
		r.note(f)
	}
	if left > 0 {
		r.Notes = append(r.Notes, otherChargebacks.With(left))
	}
}
