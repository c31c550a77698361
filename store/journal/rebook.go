package journal

import (
	"comanda/store/db"
	"comanda/store/shop"
)

const sqlEntriesToRebook = selectEntries + ` WHERE seq > $1 AND kind IN ('sale', 'return') ORDER BY seq LIMIT 500`

// Rebook puts the till's sales and their returns into their orders' books again, as far as those have lost them.
func Rebook(tx *Tx) (added shop.Rebooked, err error) {
	for after := int64(0); ; {
		entries, err := db.Collect(tx.sql, sqlEntriesToRebook, []any{after}, scanEntry)
		if err != nil {
			return added, err
		}
		if len(entries) == 0 {
			return added, nil
		}
		for _, e := range entries {
			if err := shop.RebookAtTill(tx.shop, e, &added); err != nil {
				return added, err
			}
			after = e.Seq
		}
	}
}
