package journal

import (
	"slices"
	"time"

	"comanda/schema/till"
	"comanda/store/db"
)

// overdrawnFor is how long a closing below zero is told, so that the owner sees yesterday's.
const overdrawnFor = 24 * time.Hour

// DrawersBelowZero lists the drawers whose cash is below zero: the open ones, and those that were closed so in the last day.
func (tx *Tx) DrawersBelowZero() ([]till.Drawer, error) {
	var drawers []till.Drawer
	var closings []till.Entry
	err := tx.sql.Together(db.Into(&drawers, tx.Drawers), func() (err error) {
		closings, err = tx.TillEntries(JournalFilter{Kind: till.Closing, From: tx.Now() - overdrawnFor.Milliseconds(), Limit: 20})
		return err
	})
	for _, booked := range closings {
		e := booked.Current()
		closed := till.Drawer{ID: e.Drawer, Till: e.Till, Currency: e.Currency, OpenedAt: e.Closing.OpenedAt, Sums: e.Closing.Sums, Carried: e.Handover.Carried()}
		drawers = append(drawers, closed)
	}
	return slices.DeleteFunc(drawers, func(d till.Drawer) bool { return !d.BelowZero() }), err
}
