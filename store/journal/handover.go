package journal

import (
	"slices"

	"comanda/schema/till"
	"comanda/store/db"
)

const (
	// By till_journal_closings.
	closingsOfTill  = selectEntries + ` WHERE kind = 'closing' AND till = $1 AND currency = $2`
	sqlLastClosing  = closingsOfTill + ` ORDER BY seq DESC LIMIT 1`
	sqlClosingAfter = closingsOfTill + ` AND seq > $3 ORDER BY seq LIMIT 1`
	// By till_journal_drawer.
	sqlFirstFloat = selectEntries + ` WHERE drawer = $1 AND kind || '' = 'float' ORDER BY seq LIMIT 1`
)

// handoverOf returns the cash that the last closing has left to a drawer, with the count of its first float if it has one.
// It is nil if that closing did not say what stays.
func (tx *Tx) handoverOf(d till.Drawer) (*till.Handover, error) {
	if d.HasFloat() {
		float, _, err := tx.firstRestated(sqlFirstFloat, d.ID)
		if err != nil {
			return nil, err
		}
		if handover := float.Current().Handover; handover != nil {
			handover.Float = float.Number
			return handover, nil
		}
	}
	last, _, err := tx.firstRestated(sqlLastClosing, d.Till, string(d.Currency))
	return last.HandsOver(), err
}

// carryCash gives drawers the cash that their last closings have left, and that no float has counted.
func (tx *Tx) carryCash(drawers []till.Drawer, lastClosings []int64) error {
	if len(lastClosings) == 0 {
		return nil
	}
	closings, err := EntriesWith(tx, lastClosings)
	if err != nil {
		return err
	}
	for _, closing := range closings {
		for i, d := range drawers {
			if d.Till == closing.Till && d.Currency == closing.Currency {
				drawers[i].Carried = closing.HandsOver().Carried()
			}
		}
	}
	return nil
}

// By till_journal_drawer. Opening a drawer to count it is no work at it.
const sqlDrawerPeople = `SELECT DISTINCT who, kind FROM till_journal WHERE drawer = $1 AND instr(details, '"to_count":true') = 0 ORDER BY who, kind`

// whoWorked lists those with whom a drawer's difference stands: who has served a customer from it, or opened it without a
// sale. An owner who only brings the float or fetches cash is not among them, unless nobody else has been at the drawer.
func (tx *Tx) whoWorked(drawer int64) ([]string, error) {
	type act struct{ who, kind string }
	acts, err := db.Collect(tx.sql, sqlDrawerPeople, []any{drawer}, func(scan func(...any) error, a *act) error {
		return scan(&a.who, &a.kind)
	})
	var served, movedCash []string
	for _, a := range acts {
		switch till.Kind(a.kind) {
		case till.Sale, till.Return, till.Payment, till.DrawerOpened:
			served = append(served, a.who)
		case till.Float, till.CashIn, till.CashOut:
			movedCash = append(movedCash, a.who)
		}
	}
	if len(served) == 0 {
		return slices.Compact(movedCash), err
	}
	return slices.Compact(served), err
}
