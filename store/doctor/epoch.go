package doctor

import (
	"context"
	"fmt"
	"strings"

	"comanda/store/backup"
	"comanda/store/outbox"
	"comanda/store/restore"
	"comanda/store/views"
)

func checkEpoch(ctx context.Context, db *DB) (all []Check) {
	if off := views.RelayOff(db.Grounding()); len(off) > 0 && !outbox.FailedOver(db.outboxDB) {
		code := "machine"
		if db.Grounding().Ground == outbox.GroundUnconfirmedCopy {
			code = "copy"
		}
		all = append(all, Check{Code: code, Name: code, SQL: outbox.SQLHome, Level: LevelWarning, Answer: "no ticket is carried out here", Detail: off.String()})
	}
	_ = db.View(ctx, func(tx *Tx) error { // other checks report a file that can't be read
		e, _ := tx.Epoch()
		onlyTill, _ := backup.In(tx.outboxTx).OnlyTill()
		for _, restored := range views.Restored(e, onlyTill) {
			all = append(all, Check{Code: "epoch", Name: "epoch", SQL: outbox.SQLEpoch, Level: LevelWarning, Answer: fmt.Sprint(e.Number), Detail: restored.String()})
		}
		all = append(all, tx.checkAwaiting(e)...)
		if _, cause, _ := outbox.ArrivalOf(tx.outboxTx, ""); cause == outbox.ByHandCopy || cause == outbox.ByOverwriting {
			all = append(all, Check{Code: "copy", Name: "copy", SQL: outbox.SQLHome, Level: LevelWarning, Answer: "this file was " + cause,
				Detail: "it may have forgotten work that was taken, sent or paid out, if that was in the -wal, and knows of none since: see `comanda help backup`"})
		}
		return nil
	})
	return all
}

// checkAwaiting is the doctor's view of the list.
func (tx *Tx) checkAwaiting(e outbox.Epoch) []Check {
	all, _ := restore.In(tx.outboxTx).AwaitingCatchUp() // other checks report a file that can't be read
	if len(all) == 0 {
		return nil
	}
	event := "restore"
	if e.Promoted {
		event = "failover"
	}
	const shown = 50
	var lines []string
	for _, r := range all[:min(shown, len(all))] {
		lines = append(lines, fmt.Sprintf("ticket %d of the order %q, %s %s", r.TicketID, r.OrderID, r.Amount, r.Currency))
	}
	if len(all) > shown {
		lines = append(lines, fmt.Sprint("and ", len(all)-shown, " more"))
	}
	return []Check{{Code: "gap_refunds", Name: "refunds of the gap", SQL: restore.SQLAwaitingTicket, Level: LevelWarning, Answer: all.Total(),
		Detail: "these wait since the " + event + ": " + strings.Join(lines, "; ") + ". Settle any that were paid another way or given up; the others go out with `comanda restore --caught-up --yes`"}}
}
