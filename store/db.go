package store

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"comanda/store/backup"
	"comanda/store/centre"
	"comanda/store/db"
	"comanda/store/doctor"
	"comanda/store/outbox"
	"comanda/store/retain"
	"comanda/store/shop"
	"comanda/store/upgrade"
	"comanda/store/views"
)

// DB is one open comanda database: its outbox, and the layers that keep state beside it. It is safe for concurrent use.
type DB struct {
	*outbox.DB
	Backups   *backup.DB
	Shop      *shop.DB
	Views     *views.DB
	Centre    *centre.DB
	Retention *retain.DB
	Doctor    *doctor.DB

	acceptedAt *atomic.Pointer[time.Time] // see OptimisticAcceptSince
	runNews    *runNews
}

// Open opens or makes the file at path and brings its schema up to date. Several processes may do so at once. It returns
// ErrRefused, and touches nothing, for a file that is not ours, is newer than this program, or lies on a network filesystem.
func Open(ctx context.Context, path string, opt db.Options) (*DB, error) {
	ctx = db.Starting(ctx)
	if opt.BeforeUpgrade == nil && opt.VFS == "" { // a backup would bypass a simulated disk
		opt.BeforeUpgrade = backup.BeforeUpgrade
	}
	s, err := shop.Open(ctx, path, opt)
	if err != nil {
		return nil, err
	}
	o := shop.OutboxOf(s)
	db := &DB{o, backup.On(o), s, views.On(o), centre.On(o), retain.On(o), doctor.On(o), new(atomic.Pointer[time.Time]), &runNews{}}
	if !opt.MustExist && db.Restored() {
		if err := db.Views.Update(ctx, views.DeriveRows); err != nil {
			return nil, errors.Join(fmt.Errorf("take %s back: %w", db.Path(), err), db.Close())
		}
	}
	if err := upgrade.FillBook(ctx, s); err != nil {
		return nil, errors.Join(err, db.Close())
	}
	if !opt.MustExist {
		wipe := func() error { return retain.Wipe(ctx, db.Retention) }
		if err := upgrade.ScrubAddresses(ctx, s, wipe); err != nil {
			return nil, errors.Join(err, db.Close())
		}
		_ = shop.AdoptLimits(ctx, s) // a full or damaged file must open too; exact ids work meanwhile, and the next start tries again
	}
	return db, nil
}

// AcceptOptimistic is Accept as UpdateOptimistic is Update.
func (d *DB) AcceptOptimistic(ctx context.Context, keys []string, fn func(*outbox.Tx) error) error {
	now := time.Now()
	d.acceptedAt.Store(&now)
	return d.DB.AcceptOptimistic(ctx, keys, fn)
}

// OptimisticAcceptSince reports whether AcceptOptimistic was called after t, on a file too.
func (d *DB) OptimisticAcceptSince(t time.Time) bool {
	last := d.acceptedAt.Load()
	return last != nil && last.After(t)
}
