package doctor

import (
	"context"
	"time"

	"comanda/store/internal/shop"
)

// checkReads has a line for each target and source at which refunds go out without looking.
func checkReads(ctx context.Context, db *DB) (all []Check) {
	var troubles []shop.ReadTrouble
	err := db.View(ctx, func(tx *Tx) (err error) {
		troubles, err = tx.shop.ReadTroubles()
		return err
	})
	if err != nil {
		return []Check{{Code: "reads", Name: "reads before a refund", Level: LevelWrong, Answer: "can't be read: " + err.Error()}}
	}
	for _, t := range troubles {
		entry := t.Trouble()
		since := time.UnixMilli(t.Since).UTC().Format(time.RFC3339)
		all = append(all, Check{Code: "read_fails", Of: entry.Subject, Name: entry.Cause(), Level: LevelWarning, Answer: "refunds go out without looking since " + since + ": " + t.Detail, Detail: entry.String()})
	}
	return all
}
