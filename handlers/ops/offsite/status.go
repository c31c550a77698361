package offsite

import (
	"time"

	"comanda/handlers/ops/whole"
	"comanda/schema/health"
	"comanda/store/outbox"
)

// Status describes the off-site backups for a page.
type Status struct {
	Newest      whole.Newest  // zero unless the bucket has a backup of this database that today's key opens
	Interval    time.Duration // between two uploads while there is trade
	IsUploading bool
	WaitsUntil  time.Time // for the budget; zero unless that holds a backup up
	Failure     Failure   // of the latest try
	Versioning  Versioning
}

// trustedFor is how long the bucket is taken to keep a backup. An idle shop's is replaced after half of it.
const trustedFor = 2 * week

// Status makes no connection.
func (u *Uploader) Status(tx *outbox.Tx) (Status, error) {
	s := u.state.get()
	changes, err := u.opt.Keeper.KnownChanges(tx, s.Last.Origin)
	if err != nil {
		return Status{}, err
	}
	now := time.UnixMilli(tx.Now())
	status := Status{Interval: interval(u.backupBytes(s)), IsUploading: u.isUploading.Load(), Failure: s.Failure, Versioning: s.Versioning}
	if changes.IsComparable {
		status.Newest.At = time.UnixMilli(s.Last.MadeAt)
		status.Newest.Current = !changes.Traded && status.Newest.Age(now) < trustedFor
	}
	isDue := !u.dueAt(s, changes, now).After(now)
	if roomAt := u.roomAt(s, now); isDue && roomAt.After(now) && !status.IsUploading {
		status.WaitsUntil = roomAt
	}
	return status, nil
}

// lastsFor is the time after which a failure is a trouble. A router that restarts raises no alert.
const lastsFor = 3 * time.Hour

// Problems has a failure that lasts, and a bucket that says that it keeps no versions. It does not block.
func (u *Uploader) Problems() (all health.List) {
	if !u.IsSetUp() || u.opt.DB.IsGrounded() {
		return nil
	}
	s := u.state.get()
	if s.Failure.Code != "" && u.opt.DB.Now().Sub(time.UnixMilli(s.FailingSince)) >= lastsFor {
		all = append(all, health.New(health.OffsiteFailed, "", "Code", string(s.Failure.Code)))
	}
	if s.Versioning == VersioningOff {
		all = append(all, health.New(health.OffsiteUnversioned, ""))
	}
	return all
}
