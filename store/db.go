package store

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"comanda/store/internal/backup"
	"comanda/store/internal/centre"
	"comanda/store/internal/doctor"
	"comanda/store/internal/engine"
	"comanda/store/internal/journal"
	"comanda/store/internal/login"
	"comanda/store/internal/operator"
	"comanda/store/internal/outbox"
	"comanda/store/internal/prune"
	"comanda/store/internal/restore"
	"comanda/store/internal/retain"
	"comanda/store/internal/runs"
	"comanda/store/internal/shop"
	"comanda/store/internal/stock"
	"comanda/store/internal/trend"
	"comanda/store/internal/upgrade"
	"comanda/store/internal/views"
)

// The layers are embedded under unexported names, so that other packages get their methods and nothing else.
type (
	outboxDB = outbox.DB
	backupDB = backup.DB
	shopDB   = shop.DB
	viewsDB  = views.DB
	centreDB = centre.DB
	retainDB = retain.DB
	doctorDB = doctor.DB

	outboxTx   = outbox.Tx
	runsTx     = runs.Tx
	operatorTx = operator.Tx
	pruneTx    = prune.Tx
	trendTx    = trend.Tx
	loginTx    = login.Tx
	stockTx    = stock.Tx
	journalTx  = journal.Tx
	backupTx   = backup.Tx
	shopTx     = shop.Tx
	restoreTx  = restore.Tx
	viewsTx    = views.Tx
	centreTx   = centre.Tx
	retainTx   = retain.Tx
	doctorTx   = doctor.Tx
)

// DB is one open comanda database, with the methods of all layers. It is safe for concurrent use.
type DB struct {
	*outboxDB
	*backupDB
	*shopDB
	*viewsDB
	*centreDB
	*retainDB
	*doctorDB

	acceptedAt *atomic.Pointer[time.Time] // see DraftAcceptedSince
	runNews    *runNews
}

// Tx is one transaction, with the methods of all layers. Other packages can run no SQL in it.
type Tx struct {
	*outboxTx
	*runsTx
	*operatorTx
	*pruneTx
	*trendTx
	*loginTx
	*stockTx
	*journalTx
	*backupTx
	*shopTx
	*restoreTx
	*viewsTx
	*centreTx
	*retainTx
	*doctorTx
}

// Open opens or makes the file at path and brings its schema up to date. Several processes may do so at once. It returns
// ErrRefused, and touches nothing, for a file that is not ours, is newer than this program, or lies on a network filesystem.
func Open(ctx context.Context, path string, opt Options) (*DB, error) {
	ctx = Starting(ctx)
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
		if err := db.viewsDB.Update(ctx, views.DeriveRows); err != nil {
			return nil, errors.Join(fmt.Errorf("take %s back: %w", db.Path(), err), db.Close())
		}
	}
	if err := upgrade.FillBook(ctx, s); err != nil {
		return nil, errors.Join(err, db.Close())
	}
	if !opt.MustExist {
		wipe := func() error { return retain.Wipe(ctx, db.retainDB) }
		if err := upgrade.ScrubAddresses(ctx, s, wipe); err != nil {
			return nil, errors.Join(err, db.Close())
		}
		_ = shop.AdoptLimits(ctx, s) // a full or damaged file must open too; exact ids work meanwhile, and the next start tries again
	}
	return db, nil
}

// Update runs fn in a write transaction and returns after the commit. fn may run more than once, so it sets its results
// anew each time, and it waits for nothing but the transaction. [engine.DB.Update] lists the errors.
func (db *DB) Update(ctx context.Context, fn func(*Tx) error) error {
	return db.outboxDB.Update(ctx, withLayers(fn))
}

// Accept is Update for new orders. On a disk that is short of room it returns ErrFull, on a damaged file ErrDamaged.
func (db *DB) Accept(ctx context.Context, fn func(*Tx) error) error {
	return db.outboxDB.Accept(ctx, withLayers(fn))
}

// AcceptOrder is Accept.
//
// Deprecated: use Accept, or AcceptDraft.
func (db *DB) AcceptOrder(ctx context.Context, eventID, orderID string, fn func(*Tx) error) error {
	return db.Accept(ctx, fn)
}

// UpdateDraft is Update for a frequent transaction, which then holds a server's write lock across no round trip. fn is
// also run with guessed results: [engine.DB.UpdateDraft] says what it must bear.
func (db *DB) UpdateDraft(ctx context.Context, keys []string, fn func(*Tx) error) error {
	return db.outboxDB.UpdateDraft(ctx, keys, withLayers(fn))
}

// AcceptDraft is Accept as UpdateDraft is Update.
func (db *DB) AcceptDraft(ctx context.Context, keys []string, fn func(*Tx) error) error {
	now := time.Now()
	db.acceptedAt.Store(&now)
	return db.outboxDB.AcceptDraft(ctx, keys, withLayers(fn))
}

// DraftAcceptedSince reports whether AcceptDraft was called after t, on a file too.
func (db *DB) DraftAcceptedSince(t time.Time) bool {
	last := db.acceptedAt.Load()
	return last != nil && last.After(t)
}

// ViewDraft is View as UpdateDraft is Update.
func (db *DB) ViewDraft(ctx context.Context, fn func(*Tx) error) error {
	return db.outboxDB.ViewDraft(ctx, withLayers(fn))
}

// View runs fn on one snapshot of the file, for 5 s at most. [engine.DB.View] lists the errors.
func (db *DB) View(ctx context.Context, fn func(*Tx) error) error {
	return db.outboxDB.View(ctx, withLayers(fn))
}

// InTurns is Update for a long job of n steps, each of which is whole in itself. On a file they are one transaction. On a
// server each is its own, so that orders come in between; an error after the first is then an ErrUnknownOutcome that says
// how far the job has come. ctx does not end a job that has begun.
func (db *DB) InTurns(ctx context.Context, n int, step func(tx *Tx, i int) error) error {
	if !db.OnServer() {
		return db.Update(ctx, func(tx *Tx) error {
			return outbox.SQL(tx.outboxTx).ForAll(n, func(i int) error { return step(tx, i) })
		})
	}
	for i := range n {
		switch err := db.Update(ctx, func(tx *Tx) error { return step(tx, i) }); {
		case err != nil && i > 0:
			return fmt.Errorf("%w: %d of its %d parts are done, so look at the rest and repeat it for those: %v", ErrUnknownOutcome, i, n, err)
		case err != nil:
			return err
		}
		ctx = context.WithoutCancel(ctx)
	}
	return nil
}

// Map is Tx.Together for the items of a list, with a result for each.
func Map[T, R any](tx *Tx, items []T, fn func(T) (R, error)) ([]R, error) {
	return engine.Map(outbox.SQL(tx.outboxTx), items, fn)
}

// Into makes a function for Tx.Together that keeps the result of read.
func Into[T any](result *T, read func() (T, error)) func() error { return engine.Into(result, read) }

// Standby has fn run at the end of this process's next transaction that inserts tickets: see [outbox.DB.Standby].
func (db *DB) Standby(fn func(*Tx) error) (end func() (committed bool)) {
	return db.outboxDB.Standby(withLayers(fn))
}

// ClaimWith claims tickets and runs with in the same transaction: see [outbox.ClaimWith].
func (db *DB) ClaimWith(ctx context.Context, r ClaimRequest, keys []string, with func(*Tx, Claim) error) (Claim, error) {
	return ClaimAfter(ctx, db, nil, r, keys, with)
}

// ClaimAfter is [DB.ClaimWith] for a transaction that begins with first, which may be nil: see [outbox.ClaimAfter].
func ClaimAfter(
	ctx context.Context, db *DB, first func(*Tx) error, r ClaimRequest, keys []string, with func(*Tx, Claim) error,
) (Claim, error) {
	var firstInOutbox func(*outbox.Tx) error
	if first != nil {
		firstInOutbox = withLayers(first)
	}
	return outbox.ClaimAfter(ctx, db.outboxDB, firstInOutbox, r, keys, func(tx *outbox.Tx, c Claim) error {
		return withLayers(func(tx *Tx) error { return with(tx, c) })(tx)
	})
}

// WithdrawSend ends an attempt whose request has not left: see [outbox.WithdrawSend].
func WithdrawSend(tx *Tx, ticket, attempt int64, why Why) error {
	return outbox.WithdrawSend(tx.outboxTx, ticket, attempt, why)
}

func withLayers(fn func(*Tx) error) func(*outbox.Tx) error {
	return func(tx *outbox.Tx) error {
		return fn(&Tx{tx, runs.In(tx), shop.Operator(shop.In(tx)), prune.In(tx), trend.In(tx),
			login.In(tx), stock.In(tx), journal.In(tx), backup.In(tx), shop.In(tx), restore.In(tx), views.In(tx), centre.In(tx), retain.In(tx), doctor.In(tx)})
	}
}
