package doctor

import (
	"context"
	"time"

	"comanda/store/db"
	"comanda/store/outbox"
)

// checkTargets reports the name that targets see in this file's keys, each hold with its end, and the tokens that can
// cause real refunds.
func checkTargets(ctx context.Context, database *DB) []Check {
	all := []Check{database.ask(ctx, "name_in_keys", "shop", outbox.SQLShop, func(a db.Answer, c *Check) {
		c.Answer, c.Detail = firstValue(a), "write it down: after a lost file, --shop with this name gives a new one the same keys"
		if c.Answer == "" {
			c.Answer, c.Detail = "none", "its keys have no part of their own: give it --shop NAME before another file sends to the same account of a service"
		}
	})}
	err := database.View(ctx, func(tx *Tx) error {
		targets, err := tx.Targets()
		for _, t := range targets {
			until := t.HoldEnds(tx.Now())
			if until == 0 {
				continue
			}
			why := "it asked for this wait"
			if until != t.HoldUntil {
				why = "it is busy and has named no time, so this is the wait for the next try"
			}
			all = append(all, Check{Code: "target_held", Of: t.Name, Name: "target " + t.Name + " held", Level: LevelWarning,
				Answer: "until " + time.UnixMilli(until).UTC().Format(time.RFC3339),
				Detail: why + "; `comanda targets resume " + t.Name + "` ends it"})
		}
		return err
	})
	if err != nil {
		all = append(all, Check{Code: "targets_held", Name: "targets held", Level: LevelWrong, Answer: "can't be read: " + err.Error()})
	}
	return all
}
