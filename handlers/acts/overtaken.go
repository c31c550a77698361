package acts

import (
	"context"
	"fmt"

	"comanda/handlers/acts/ticketact"
	"comanda/store"
	"comanda/store/appdb"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// A retry by filter does not set a stuck run going whose customer may have tried again.

// UnreadRows is the objection against such a retry while a later run may be among the application's unread rows.
const UnreadRows outbox.Refusal = "unread_rows"

// Differs is the objection against a retry by filter of a ticket that a restore's difference holds.
const Differs outbox.Refusal = "differs"

func (a Action) isRetryByFilter() bool { return a.ByFilter && a.Do == outbox.ActRetry }

// checkAppDB looks for unread rows, once for all turns of an act.
func (a *Action) checkAppDB(ctx context.Context, db *store.DB) (err error) {
	if !a.isRetryByFilter() || a.hasCheckedAppDB {
		return nil
	}
	a.hasCheckedAppDB = true
	a.hasUnreadRows, err = appdb.HasUnreadRows(ctx, db.DB)
	return err
}

// holdBack returns the result for a ticket that a retry by filter must not take, or else the zero value.
func (a Action) holdBack(tx *outbox.Tx, id int64) (One, error) {
	if !a.isRetryByFilter() {
		return One{}, nil
	}
	t, err := tx.LightTicket(id)
	if err != nil {
		return One{}, err
	}
	if t.Cause.Code == outbox.CauseDiffers {
		one := oneOf(id, t)
		one.Objection = Differs
		one.Why = fmt.Sprintf("ticket %d is retried only by its number, since the file that the restore replaced had dealt with it", id)
		return one, nil
	}
	stuck, err := runs.In(tx).StuckRootOfStep(t)
	if err != nil {
		return One{}, err
	}
	if stuck == 0 {
		return One{}, nil
	}
	one := oneOf(id, t)
	one.OvertakenRun, err = runs.In(tx).OvertakenRun(t)
	switch {
	case err != nil:
		return One{}, err
	case one.OvertakenRun != 0 && !a.IgnoreLaterRuns:
		one.isLeftOut = true
	case a.hasUnreadRows:
		one.Objection = UnreadRows
		one.Why = fmt.Sprintf("ticket %d is held back, since %s", id, ticketact.UnreadRows)
	default:
		return One{}, nil
	}
	return one, nil
}

// LeftOutRuns counts and lists the runs of LeftOut, as `comanda runs cancel` takes them.
func (r Report) LeftOutRuns() (n int, list string) {
	var ids []int64
	for _, t := range r.LeftOut {
		ids = append(ids, t.OvertakenRun)
	}
	return ticketact.CountRuns(ids), ticketact.ListRuns(ids)
}
