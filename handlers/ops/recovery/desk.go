package recovery

import (
	"context"
	"errors"
	"path/filepath"
	"sync"
	"time"

	"comanda/handlers/ops/whole"
	"comanda/handlers/settings"
	"comanda/schema/health"
	"comanda/store"
	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/login"
	"comanda/store/outbox"
	"comanda/store/repair"
)

// ErrChanged says that the backup which a page has shown is no longer the chosen one.
var ErrChanged = errors.New("another backup was chosen or restored meanwhile")

// Desk holds one backup at a time, from its choice to its restore. It outlives the server's starts, and is safe for
// concurrent use. Close it last.
type Desk struct {
	Disk db.Options

	file string // the database, absolute

	mu       sync.Mutex
	config   settings.ServeConfig
	busy     bool
	chosen   *Backup
	expiry   *time.Timer
	loss     *Loss
	lastLoss *Loss           // a restore that is taken back removes the ballast, which may be the only trace
	standIn  *backup.Scratch // served in the database's place: empty beside a loss, or a backup that is looked at
	looking  bool
	outcome  *Outcome
	repair   *Repair

	standsFor Kind   // the loss for which the empty stand-in was made
	suspected bool   // damage was found in a database of this process
	ownersKey string // see IsOwnersKey

	foundBroken bool      // the server that is stopping has found broken pages
	broken      *examined // the database as it was when it was found broken, or nil
}

// Way is a way back to a shop that sells.
type Way int

// The ways.
const (
	ByRestore Way = iota
	ByAccepting
	ByRepair
)

// Outcome is the end of a restore, or of another way back.
type Outcome struct {
	Way              Way
	*whole.Installed               // of a restore; nil after a failure
	Repaired         repair.Report // of a repair
	Failure          error
}

func (d *Desk) dropStandIn() {
	if d.standIn != nil {
		d.standIn.Remove()
	}
	d.standIn, d.standsFor, d.looking = nil, "", false
}

// Close removes all that the desk has put on the disk.
func (d *Desk) Close() {
	d.closeRepair()
	d.choose(nil)
	d.mu.Lock()
	defer d.mu.Unlock()
	d.dropStandIn()
}

// State tells why a stand-in is served: the database is lost, or a backup is looked at, or both. A nil desk has neither.
func (d *Desk) State() (loss *Loss, looking bool) {
	if d == nil {
		return nil, false
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.loss, d.looking
}

// Problems is State as a fault.
func (d *Desk) Problems() health.List {
	switch loss, looking := d.State(); {
	case looking:
		return health.List{health.New(health.BackupOpen, "")}
	case loss != nil:
		return health.List{loss.trouble()}
	}
	return nil
}

func (d *Desk) settings() settings.ServeConfig {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.config
}

// IsManaged is Managed for the settings of the last start. It is false for a nil desk.
func (d *Desk) IsManaged() bool { return d != nil && Managed(d.settings()) }

// NeedsUser reports whether the next database must have a user: the settings start only with one, or the lost one had one.
func (d *Desk) NeedsUser() bool {
	loss, _ := d.State()
	return d.settings().NeedsUser() || (loss != nil && d.GuardsAnew().Owner)
}

// Here is the database that a restore would replace. It is zero if there is none.
func (d *Desk) Here(ctx context.Context) (backup.Summary, error) {
	if loss, _ := d.State(); loss != nil {
		return backup.Summary{}, nil
	}
	return backup.SummaryAt(ctx, d.file)
}

// choose puts a backup on the desk, or nil, and removes the one that was there.
func (d *Desk) choose(b *Backup) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.chosen != nil {
		d.chosen.remove()
		d.expiry.Stop()
	}
	d.chosen = b
	if b != nil {
		d.expiry = time.AfterFunc(keepFor, func() { d.expire(b.ID) })
	}
}

// expire discards a backup, or tries again later if it is in use.
func (d *Desk) expire(id string) {
	d.Discard(id)
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.chosen != nil && d.chosen.ID == id {
		d.expiry.Reset(time.Minute)
	}
}

// Discard removes the chosen backup, unless it is in use.
func (d *Desk) Discard(id string) {
	if _, looking := d.State(); looking {
		return
	}
	if _, err := d.Claim(id); err == nil {
		d.choose(nil)
		d.Release()
	}
}

// Claim reserves the desk for one step with the chosen backup, or with id "" for one that needs none. The step's end frees it.
func (d *Desk) Claim(id string) (*Backup, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	switch {
	case d.busy:
		return nil, ErrBusy
	case id != "" && (d.chosen == nil || d.chosen.ID != id):
		return nil, ErrChanged
	}
	d.busy = true
	return d.chosen, nil
}

// Release ends a claim whose step is not taken.
func (d *Desk) Release() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.busy = false
}

// Step is work that needs a closed database, with the way back if the start after it fails.
type Step struct {
	Do, Undo func(context.Context) error
	Ended    func(failure error)
}

// Restore installs a claimed backup with a hold, which the start after it is to end. The visitor is let into the restored file.
func (d *Desk) Restore(b *Backup, visitor login.NewSession) Step {
	var done *whole.Installed
	loss, _ := d.State()
	return Step{
		Do: func(ctx context.Context) (err error) {
			d.stopLooking()
			if loss != nil {
				if err := d.checkStillLost(ctx); err != nil {
					return err
				}
			}
			r := backup.RestoreRequest{To: d.file, Hold: true, OverTrials: true, OverWAL: true, Visitor: backup.Visitor(visitor), Who: visitor.Who}
			if loss != nil {
				r.Lost = new(d.Lineage(ctx))
			}
			done, err = b.copy.Install(ctx, r, d.settings().Start.Line, d.Disk)
			return err
		},
		Undo: func(ctx context.Context) error {
			if done == nil {
				return nil
			}
			return done.Undo(ctx)
		},
		Ended: func(failure error) {
			if failure != nil {
				done = nil
			} else {
				d.choose(nil)
			}
			d.mu.Lock()
			defer d.mu.Unlock()
			d.busy = false
			d.outcome = &Outcome{Installed: done, Failure: failure}
		},
	}
}

// TakeOutcome returns the last Outcome once; nil if there is none.
func (d *Desk) TakeOutcome() (o *Outcome) {
	d.mu.Lock()
	defer d.mu.Unlock()
	o, d.outcome = d.outcome, nil
	return o
}

// Look has a held copy of a claimed backup served until Leave or the end of the process. It has the box's own users instead of
// the backup's users and tokens, and the box's login at localhost, so that the same people may see it.
func (d *Desk) Look(b *Backup, users []login.Account, needsLogin bool, visitor login.NewSession) Step {
	choice := login.LocalLoginOptional
	if needsLogin {
		choice = login.LocalLoginRequired
	}
	look := func(ctx context.Context) error {
		d.stopLooking()
		s, err := backup.NewScratch(filepath.Dir(d.file), 0, d.Disk)
		if err != nil {
			return err
		}
		d.mu.Lock()
		d.dropStandIn()
		d.standIn, d.looking = &s, true
		d.mu.Unlock()
		if _, err := store.Restore(ctx, backup.RestoreRequest{From: b.copy.Database(), To: s.File, Hold: true, Who: visitor.Who}, d.Disk); err != nil {
			return err
		}
		return edit(ctx, s.File, d.Disk, func(tx *outbox.Tx) error {
			if err := login.In(tx).ReplaceUsers(users); err != nil {
				return err
			}
			if err := login.In(tx).ChooseLocalLogin(choice, visitor.Who); err != nil {
				return err
			}
			return login.In(tx).LetIn(visitor)
		})
	}
	return Step{look, d.Leave().Do, d.Leave().Ended}
}

// Leave ends Look. It needs a claim.
func (d *Desk) Leave() Step {
	return Step{Do: func(context.Context) error { d.stopLooking(); return nil }, Ended: func(error) { d.Release() }}
}

// stopLooking leaves the empty stand-in of a loss alone, so that a visitor whose step fails is still let in and told why.
func (d *Desk) stopLooking() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.looking {
		d.dropStandIn()
	}
}
