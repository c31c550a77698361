package runview

import (
	"context"
	"fmt"
	"slices"

	"comanda/handlers/acts"
	"comanda/handlers/acts/ticketact"
	"comanda/store"
	"comanda/store/appdb"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// A refresh by filter does not set a stuck run going whose customer may have tried again.

func (a Action) isRefreshByFilter() bool { return a.Do == runs.RunRefresh && a.Filter.IsSet() }

// checkAppDB looks for unread rows, among which there may be a later run.
func (a *Action) checkAppDB(ctx context.Context, db *store.DB) (err error) {
	switch {
	case a.isRefreshByFilter():
		a.hasUnreadRows, err = appdb.HasUnreadRows(ctx, db.DB)
		return err
	case a.IgnoreLaterRuns:
		return acts.Problem("later runs are ignored only by a refresh with a filter")
	}
	return nil
}

// holdBack marks the result for a run that a refresh by filter must not take.
func (a Action) holdBack(tx *outbox.Tx, run runs.Run, one One) (One, error) {
	if !a.isRefreshByFilter() {
		return one, nil
	}
	stuck, err := runs.In(tx).StuckRoot(run)
	if err != nil {
		return One{}, err
	}
	if stuck == 0 {
		return one, nil
	}
	overtaken, err := runs.In(tx).OvertakenRoot(run)
	switch {
	case err != nil:
		return One{}, err
	case overtaken != 0 && !a.IgnoreLaterRuns:
		one.OvertakenRun = overtaken
		one.isLeftOut = true
	case a.hasUnreadRows:
		one.Why = fmt.Sprintf("run %d is held back, since %s", run.ID, ticketact.UnreadRows)
		one.isHeldBack = true
	}
	return one, nil
}

// LeftOutRuns counts and lists the topmost runs of LeftOut, as `comanda runs cancel` takes them.
func (r Report) LeftOutRuns() (n int, list string) {
	var ids []int64
	for _, one := range r.LeftOut {
		ids = append(ids, one.OvertakenRun)
	}
	return ticketact.CountRuns(ids), ticketact.ListRuns(ids)
}

// AwaitsUnreadRows reports whether any of Refused is held back until the application's rows are read.
func (r Report) AwaitsUnreadRows() bool {
	return slices.ContainsFunc(r.Refused, func(one One) bool { return one.isHeldBack })
}
