package doctor

import (
	"context"
	"time"

	"comanda/store/internal/shop"
)

// readAdvice says what follows from each cause, and what mends it.
var readAdvice = map[shop.ReadCause]string{
	shop.ReadDenied: "a refund that was made by hand may be paid again: give the token the right to read refunds",
	shop.ReadNoList: "a refund that was made by hand may be paid again: the gateway has no list for the payment, so check that url and token are those of its account",
	shop.ReadFailed: "a refund that was paid in cash and recorded there may be paid again: check the source's url, and that its key may read orders",
	shop.ReadLate:   "a refund that was paid in cash and recorded there may be paid again: check that the shop answers, and that a server runs with this source",
}

// checkReads has a line for each target and source at which refunds go out without looking.
func checkReads(ctx context.Context, db *DB) (all []Check) {
	var troubles []shop.ReadTrouble
	err := db.View(ctx, func(tx *Tx) (err error) {
		troubles, err = tx.ReadTroubles()
		return err
	})
	if err != nil {
		return []Check{{Name: "reads before a refund", Level: LevelWrong, Answer: "can't be read: " + err.Error()}}
	}
	for _, t := range troubles {
		name := "refunds at the target " + t.Name
		if t.OfSource() {
			name = "records of the source " + t.Name
		}
		since := time.UnixMilli(t.Since).UTC().Format(time.RFC3339)
		all = append(all, Check{Name: name, Level: LevelWarning, Answer: "refunds go out without looking since " + since + ": " + t.Detail, Detail: readAdvice[t.Cause]})
	}
	return all
}
