package recovery

import (
	"context"
	"errors"

	"comanda/store"
)

// AcceptLoss lets a database that lacks acknowledged changes take orders again, in a new epoch as after a restore. It reads
// every page first, which may outlast a request, so it is a step between two starts. It needs a claim.
func (d *Desk) AcceptLoss(who string) Step {
	var accepted bool
	return Step{
		Do: func(ctx context.Context) error {
			disk := d.Disk
			disk.MustExist = true
			db, err := store.Open(ctx, d.file, disk)
			if err != nil {
				return err
			}
			err = db.Backups.AcceptLoss(ctx, who)
			accepted = err == nil
			return errors.Join(err, db.Close())
		},
		Ended: func(failure error) {
			if accepted { // it stands, also if the server goes on with its old settings
				failure = nil
			}
			d.mu.Lock()
			defer d.mu.Unlock()
			d.busy = false
			d.outcome = &Outcome{Way: ByAccepting, Failure: failure}
		},
	}
}
