package journal

import (
	"encoding/json"
	"slices"
	"time"

	"comanda/schema/till"
	"comanda/store/internal/engine"
)

// overdrawnFor is how long a closing below zero is told, so that the owner sees yesterday's.
const overdrawnFor = 24 * time.Hour

// By till_journal_kind_at.
const sqlLateClosings = `SELECT till, currency, drawer, closing FROM till_journal WHERE kind = 'closing' AND at >= $1 ORDER BY at DESC LIMIT 20`

func scanClosedDrawer(scan func(...any) error, d *till.Drawer) error {
	var closing string
	if err := scan(&d.Till, (*string)(&d.Currency), &d.ID, &closing); err != nil {
		return err
	}
	var count till.Count
	err := json.Unmarshal([]byte(closing), &count)
	d.OpenedAt, d.Sums = count.OpenedAt, count.Sums
	return err
}

// DrawersBelowZero lists the drawers whose cash is below zero: the open ones, and those that were closed so in the last day.
func (tx *Tx) DrawersBelowZero() ([]till.Drawer, error) {
	var open, closed []till.Drawer
	err := tx.sql.Together(engine.Into(&open, tx.Drawers), func() (err error) {
		closed, err = engine.Collect(tx.sql, sqlLateClosings, []any{tx.Now() - overdrawnFor.Milliseconds()}, scanClosedDrawer)
		return err
	})
	return slices.DeleteFunc(slices.Concat(open, closed), func(d till.Drawer) bool { return !d.Sums.BelowZero() }), err
}
