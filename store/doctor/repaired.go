package doctor

import (
	"context"
	"slices"
	"time"

	"comanda/store/outbox"
)

// gapChecks are the invariants that a lost row breaks for good.
var gapChecks = []string{"levels", "till_numbers", "sale_booked", "drawer_open", "drawer_sums", "balances", "done_in_ledger", "local_went_out",
	"event_decided", "decision_whole", "refund_booked"}

const sqlLastRepair = `SELECT began_at FROM epochs WHERE cause IN ('` + outbox.ByRepair + `', '` + outbox.ByRepairOfMoney + `') ORDER BY id DESC LIMIT 1`

// nameRepair gives the gaps of a file that has lost rows in a repair their likely cause, in place of another client.
func (d *DB) nameRepair(ctx context.Context, checks []Check) {
	var at int64
	var wasRepaired bool
	err := d.View(ctx, func(tx *Tx) (err error) {
		wasRepaired, err = tx.sql.Find(sqlLastRepair, nil, &at)
		return err
	})
	if err != nil { // the check of the epoch reports it
		return
	}
	if !wasRepaired {
		return
	}
	cause := "the repair of " + time.UnixMilli(at).UTC().Format(time.RFC3339) + " lost rows, which leaves such gaps"
	for i, c := range checks {
		hasFoundRows := c.Level == LevelWrong && c.Detail != ""
		if !hasFoundRows || !slices.Contains(gapChecks, c.Code) {
			continue
		}
		checks[i].Detail = cause + ": compare them with your paper or a backup"
		if slices.Contains([]string{"levels", "drawer_sums", "balances"}, c.Code) {
			checks[i].Detail = cause + ": a sum usually still includes its lost entries, so do not enter those again"
		}
	}
}
