package recovery

import (
	"context"
	"errors"
	"path/filepath"

	"comanda/store"
	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/login"
	"comanda/store/outbox"
	"comanda/store/restore"
)

// BeginAnew puts an empty database with the guards of the lost one in its place, and lets the visitor in. The remains of the
// lost one are set aside, and its backups can still be restored. It needs a claim.
func (d *Desk) BeginAnew(visitor login.NewSession) Step {
	var made *backup.Swap
	return Step{
		Do: func(ctx context.Context) (err error) {
			d.stopLooking()
			swap, err := backup.SwapAt(d.file)
			if err != nil {
				return err
			}
			if err := d.checkStillLost(ctx); err != nil {
				return err
			}
			guards := d.GuardsAnew()
			lost := d.Lineage(ctx)
			err = putNew(ctx, swap, d.Disk, func(tx *outbox.Tx) error {
				line := outbox.OperatorAction{Who: visitor.Who, Action: "begun anew", Detail: "the file before this one was lost", Args: outbox.Says("file_lost")}
				return errors.Join(tx.LogAct(line), login.In(tx).LetIn(visitor), guards.apply(tx), restore.In(tx).InheritLineage(lost, visitor.Who))
			})
			if err == nil {
				made = &swap
			}
			return err
		},
		Undo: func(context.Context) error {
			if made == nil {
				return nil
			}
			return made.Undo()
		},
		Ended: func(failure error) {
			if failure == nil {
				d.choose(nil) // the visitor who has opened it was told that it replaces nothing
			}
			d.Release()
		},
	}
}

// ErrBack says that the lost database can be used again, as when the owner has put it back, and was not replaced.
var ErrBack = errors.New("the database can be used again, and was not replaced")

// checkStillLost comes before a step that a person has chosen because of a loss.
func (d *Desk) checkStillLost(ctx context.Context) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.findLoss(ctx) == nil {
		return ErrBack
	}
	return nil
}

// BeginAnew puts an empty database in the place of one that is Gone, unless another process has just done so.
func (l *Loss) BeginAnew(ctx context.Context, disk db.Options) error {
	swap, err := backup.SwapAt(l.File)
	if err != nil {
		return err
	}
	if swap.Kept != "" {
		return nil
	}
	lost := l.lineage(ctx, filepath.Dir(l.Trace))
	return putNew(ctx, swap, disk, func(tx *outbox.Tx) error { return restore.In(tx).InheritLineage(lost, byGuards) })
}

// putNew also ends the lock files of a crash, by which the new database would miss the old one's commits.
func putNew(ctx context.Context, swap backup.Swap, disk db.Options, first func(*outbox.Tx) error) error {
	s, err := newFile(ctx, filepath.Dir(swap.File), disk, first)
	if err != nil {
		return err
	}
	defer s.Remove()
	return swap.Put(ctx, s.File)
}

// newFile makes an empty database in a scratch folder.
func newFile(ctx context.Context, parent string, disk db.Options, first func(*outbox.Tx) error) (backup.Scratch, error) {
	s, err := backup.NewScratch(parent, 0, disk)
	if err != nil {
		return s, err
	}
	if err := edit(ctx, s.File, disk, first); err != nil {
		s.Remove()
		return s, err
	}
	return s, nil
}

func edit(ctx context.Context, path string, disk db.Options, change func(*outbox.Tx) error) error {
	db, err := store.Open(ctx, path, disk)
	if err != nil {
		return err
	}
	return errors.Join(db.Update(ctx, change), db.Close())
}
