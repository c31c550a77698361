package journal

import (
	"comanda/schema/till"
	"comanda/store/db"
)

var sqlDropSums = []string{`DELETE FROM drawers`, `DELETE FROM till_totals`}

const sqlEntriesToRecount = selectEntries + ` WHERE seq > $1 ORDER BY seq LIMIT 500`

// Recount makes the open drawers and the totals anew, by adding each entry of the journal as it was added when it was booked.
func Recount(tx *Tx) error {
	if err := tx.sql.ExecAll(sqlDropSums); err != nil {
		return err
	}
	for after := int64(0); ; {
		entries, err := db.Collect(tx.sql, sqlEntriesToRecount, []any{after}, scanEntry)
		if err != nil {
			return err
		}
		if len(entries) == 0 {
			return nil
		}
		for _, e := range entries {
			if err := tx.recountEntry(e); err != nil {
				return err
			}
			after = e.Seq
		}
	}
}

func (tx *Tx) recountEntry(e till.Entry) error {
	if change := e.Corrects.Change(); len(change) > 0 {
		wrong, found, err := tx.TillEntry(e.Corrects.Of)
		if err != nil {
			return err
		}
		if !found { // it was lost
			return nil
		}
		return tx.correctSums(wrong, change)
	}
	if err := tx.moveDrawer(&e); err != nil {
		return err
	}
	return tx.countEntry(e)
}
