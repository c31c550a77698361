package journal

import (
	"time"

	"comanda/schema/till"
)

// A cashier has to open the drawer to count it, also without the right to open it at will. So between two counts of a till
// one opening needs no right and is no exception. If the count does not follow it, that count names who opened the drawer,
// and the report has it after all.

// countWithin is how long a count may take.
const countWithin = time.Hour

// By till_journal_drawer. An opening has the drawer 0 while none is open.
const (
	sqlLastFloatOrOpening = selectEntries + ` WHERE drawer IN (0, $1) AND seq > $2 AND till = $3
	AND (kind || '' = 'float' OR (kind || '' = 'no_sale' AND instr(details, '"to_count":true') > 0)) ORDER BY +seq DESC LIMIT 1`
	sqlServedSince = `SELECT seq FROM till_journal WHERE drawer = $1 AND seq > $2 AND kind || '' IN ('sale', 'return', 'payment') LIMIT 1`
)

// openingToCount returns the opening to count that a drawer's till has had since its last float or closing.
func (tx *Tx) openingToCount(d till.Drawer) (_ till.Entry, found bool, err error) {
	closing, _, err := tx.firstRestated(sqlLastClosing, d.Till, string(d.Currency))
	if err != nil {
		return till.Entry{}, false, err
	}
	last, _, err := tx.firstRestated(sqlLastFloatOrOpening, d.ID, closing.Seq, d.Till)
	return last, last.ToCount, err
}

// idleOpening returns the opening to count of a drawer that is counted now, if it was used for something else; or nil.
func (tx *Tx) idleOpening(d till.Drawer) (*till.IdleOpening, error) {
	opening, found, err := tx.openingToCount(d)
	if err != nil {
		return nil, err
	}
	if !found {
		return nil, nil
	}
	var seq int64
	hasServed, err := tx.sql.Find(sqlServedSince, []any{d.ID, opening.Seq}, &seq)
	if err != nil {
		return nil, err
	}
	isLate := tx.Now()-opening.At > countWithin.Milliseconds()
	if !hasServed && !isLate {
		return nil, nil
	}
	return &till.IdleOpening{Number: opening.Number, Who: opening.Who}, nil
}

// isInUnusedCurrency reports whether a drawer is in another currency than the articles', and has served no customer. All
// currencies of a till lie in one real drawer, so each would otherwise give a cashier further free openings.
func (tx *Tx) isInUnusedCurrency(d till.Drawer) (bool, error) {
	if d.HasServed() {
		return false, nil
	}
	usual, err := tx.stock.ArticlesCurrency()
	return usual != "" && usual != d.Currency, err
}
