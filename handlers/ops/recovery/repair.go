package recovery

import (
	"context"
	"crypto/rand"
	"time"

	"comanda/store"
	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/login"
	"comanda/store/outbox"
	"comanda/store/repair"
)

// MayRepair reports whether there is a file whose rows can be read. It is false for nil.
func (l *Loss) MayRepair() bool { return l != nil && (l.Kind == Spoilt || l.Kind == Cut) }

// Repair is the state of a repair at one moment. It is running, has failed, or waits for the owner's choice.
type Repair struct {
	ID        string
	BeganAt   time.Time
	IsRunning bool
	Failure   error

	Report repair.Report
	Glance backup.Summary // of the repaired file

	built  *store.Repaired // nil while it runs, and after a failure
	cancel context.CancelFunc
	ended  chan struct{}
}

// IsReady reports whether a repaired file waits to be used. It is false for nil.
func (r *Repair) IsReady() bool { return r != nil && r.built != nil }

// Ended is closed when the repair no longer runs.
func (r *Repair) Ended() <-chan struct{} { return r.ended }

// Repair returns the latest repair of the damaged file, or nil. A nil desk has none.
func (d *Desk) Repair() *Repair {
	if d == nil {
		return nil
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.repair
}

// StartRepair builds a repaired file in the background, and has the desk's claim meanwhile. If one is running or ready, it
// returns that, so a double click or a second owner joins it. A repair that has lost nothing needs no choice, and gives its
// step to restart by itself.
func (d *Desk) StartRepair(who string, restart func(Step)) (*Repair, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	switch {
	case !d.loss.MayRepair():
		return nil, ErrChanged
	case d.repair != nil && d.repair.Failure == nil:
		return d.repair, nil
	case d.busy || d.looking:
		return nil, ErrBusy
	}
	request := repair.Request{File: d.file, Who: who, Shop: d.loss.Shop}
	if kept := readGuards(d.config, d.file); kept != nil {
		request.Shop = kept.Shop
		request.MadeAt = kept.MadeAt
	}
	ctx, cancel := context.WithCancel(context.Background())
	running := &Repair{ID: rand.Text(), BeganAt: time.Now(), IsRunning: true, cancel: cancel, ended: make(chan struct{})}
	d.busy = true
	d.repair = running
	go d.runRepair(ctx, *running, request, restart)
	return running, nil
}

// runRepair publishes its result as a new Repair, since pages read the running one without a lock.
func (d *Desk) runRepair(ctx context.Context, r Repair, request repair.Request, restart func(Step)) {
	defer close(r.ended) // last, so that the request which waited for it is followed by one to the next start
	defer r.cancel()
	r.Failure = r.build(ctx, request, d.Disk)

	d.mu.Lock()
	isCancelled := ctx.Err() != nil
	goesOn := !isCancelled && r.IsReady() && r.Report.Whole
	r.IsRunning = goesOn // to the owner, putting it in place is a part of it
	d.busy = goesOn
	d.repair = &r
	if isCancelled {
		d.dropRepair()
	}
	d.mu.Unlock()
	if goesOn {
		restart(d.UseRepair(&r, login.NewSession{}))
	}
}

func (r *Repair) build(ctx context.Context, request repair.Request, disk db.Options) error {
	built, err := store.Repair(ctx, request, disk)
	if err != nil {
		return err
	}
	r.Glance, err = built.Summary(ctx)
	if err != nil {
		built.Remove()
		return err
	}
	r.built = built
	r.Report = built.Report
	return nil
}

// dropRepair removes a repair whose building has ended. It needs mu.
func (d *Desk) dropRepair() {
	if d.repair.IsReady() {
		d.repair.built.Remove()
	}
	d.repair = nil
}

// DiscardRepair stops a repair and removes its file, unless that is being put in place.
func (d *Desk) DiscardRepair(id string) {
	d.mu.Lock()
	r := d.repair
	if r == nil || r.ID != id {
		d.mu.Unlock()
		return
	}
	r.cancel()
	if !d.busy {
		d.dropRepair()
	}
	d.mu.Unlock()
	<-r.ended
}

// closeRepair follows the last start, so no step is left that would use the repaired file.
func (d *Desk) closeRepair() {
	if r := d.Repair(); r != nil {
		d.DiscardRepair(r.ID)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.dropRepair()
}

// UseRepair puts a ready repair in the damaged file's place, and keeps that file. One that may have lost rows gets the guards
// of the shop, and lets the visitor in. It needs a claim.
func (d *Desk) UseRepair(r *Repair, visitor login.NewSession) Step {
	var note repairNote
	keepShop := func(tx *outbox.Tx) error {
		if err := login.In(tx).LetIn(visitor); err != nil { // first, since a cashier's guard needs an owner
			return err
		}
		if err := d.guardsAfterRepair().apply(tx); err != nil {
			return err
		}
		epoch, err := tx.Epoch()
		note = newRepairNote(epoch, r.Report)
		return err
	}
	return Step{
		Do: func(ctx context.Context) error {
			d.stopLooking()
			if err := d.checkStillLost(ctx); err != nil {
				return err
			}
			if r.Report.Whole {
				return r.built.Install(ctx, false, nil)
			}
			// No hold: this is the box's own file, so there is no old box to switch off.
			if err := r.built.Install(ctx, false, keepShop); err != nil {
				return err
			}
			_ = note.save(ctx, d.file, d.Disk) // Attention then lacks the list, and the next page still has it
			return nil
		},
		Undo: func(context.Context) error { return r.built.Undo() },
		Ended: func(failure error) {
			if failure == nil {
				d.choose(nil) // the visitor who has opened it was told that it replaces nothing
			}
			d.mu.Lock()
			defer d.mu.Unlock()
			d.dropRepair()
			d.busy = false
			d.outcome = &Outcome{Way: ByRepair, Repaired: r.built.Report, Failure: failure}
		},
	}
}

// guardsAfterRepair differ from GuardsAnew in that a repaired file has its credit limits. If it has lost them, the repair or
// InheritGuards pauses the refunds.
func (d *Desk) guardsAfterRepair() Guards {
	if kept := readGuards(d.settings(), d.file); kept != nil {
		return *kept
	}
	return d.GuardsAnew()
}

// HasUntoldRepair reports whether a repair has let the shop go on, and no page has said so yet. It is false for a nil desk.
func (d *Desk) HasUntoldRepair() bool {
	if d == nil {
		return false
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.outcome != nil && d.outcome.Way == ByRepair && d.outcome.Failure == nil
}
