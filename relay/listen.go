package relay

import (
	"context"
	"time"

	"comanda/store/outbox"
)

// ListenEvery is how often a relay polls for commits of other processes on PostgreSQL, and on a system without
// inotify: often enough to begin their tickets within 100 ms.
const ListenEvery = 75 * time.Millisecond

// localDue says whether a claim of local effects would find a ticket.
func (r *Runner) localDue(ctx context.Context) (due bool, err error) {
	if r.opt.RealOnly {
		return false, nil
	}
	err = r.opt.DB.ViewOptimistic(ctx, func(tx *outbox.Tx) error {
		outlook, err := tx.Outlook(r.opt.localScope(), r.targetOf)
		due = outlook.Due
		return err
	})
	return due, err
}
