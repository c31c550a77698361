package doctor

import (
	"context"
	"time"

	"comanda/store/shop"
)

// checkReads has a line for each target and source at which the read before a refund fails.
func checkReads(ctx context.Context, db *DB) (all []Check) {
	var troubles []shop.ReadProblem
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
		outcome := "refunds go out without looking"
		if t.Cause == shop.ReadDenied {
			outcome = "refunds are held"
		}
		all = append(all, Check{Code: "read_fails", Of: entry.Subject, Name: entry.Cause(), Level: LevelWarning, Answer: outcome + " since " + since + ": " + t.Detail, Detail: entry.String()})
	}
	return all
}
