package store

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"comanda/store/internal/engine"
)

// file is the engine under an unexported name, so that other packages can't reach its Update and write free SQL.
type file = engine.DB

// DB is one open comanda file. It is safe for concurrent use. Its methods about the file itself (Path, Close, Checkpoint,
// Listen, Query and others) are the engine's.
type DB struct {
	*file
	opt    Options
	wake   chan struct{}
	asking chan struct{} // held while the invariants are checked
	passes sync.Map      // the last pass of each relay of this process, by holder, in Unix milliseconds
	minute atomic.Int64  // of the last reading that noteMinute took

	floorsChecked atomic.Int64 // see checkFloors

	skipped skipList
	rebuilt atomic.Pointer[time.Time] // see RebuiltWithin

	began        time.Time            // the origin of the monotonic clock, see ClockDoubt
	synchronised func() (bool, error) // of this machine's clock, also on a server

	alone       bool        // neither a -wal nor a lock file lay beside the file
	overwritten atomic.Bool // by an older copy, and no epoch has begun for it
	movedIn     atomic.Bool
	grounded    atomic.Pointer[string]
	rules       atomic.Pointer[rulesRead]
}

// Open opens or makes the file at path and brings its schema up to date. Several processes may do so at once. It returns
// ErrRefused, and touches nothing, for a file that is not ours, is newer than this program, or lies on a network filesystem.
func Open(ctx context.Context, path string, opt Options) (*DB, error) {
	if opt.BeforeUpgrade == nil && opt.VFS == "" { // a backup would bypass a simulated disk
		opt.BeforeUpgrade = backUpForUpgrade
	}
	db := &DB{wake: make(chan struct{}, 1), asking: make(chan struct{}, 1), began: time.Now(), synchronised: opt.Synchronised}
	if db.synchronised == nil {
		db.synchronised = ClockSynchronised
	}
	opt.Rephrase, opt.AfterFailover = forPostgres, db.inTx((*Tx).afterFailover)
	f, err := engine.Open(ctx, path, opt)
	if err != nil {
		return nil, err
	}
	db.file, db.opt = f, f.Options()
	if !db.OnServer() {
		db.alone = !f.HadWAL() && len(locksBeside(f.Path())) == 0
		db.overwritten.Store(db.behindWatermark(ctx))
	} else if err := db.noteDump(ctx); err != nil {
		return nil, errors.Join(err, db.Close())
	}
	if !opt.MustExist && db.Restored() {
		if err := db.Update(ctx, (*Tx).deriveRows); err != nil {
			return nil, errors.Join(fmt.Errorf("take %s back: %w", db.Path(), err), db.Close())
		}
	}
	if err := db.fillBook(ctx); err != nil {
		return nil, errors.Join(err, db.Close())
	}
	if !opt.MustExist {
		_ = db.adoptLimits(ctx) // a full or damaged file must open too; exact ids work meanwhile, and the next start tries again
	}
	return db, nil
}

// Update runs fn in a write transaction and returns after the commit. fn may run more than once, so it sets its results
// anew each time, and it waits for nothing but the transaction. [engine.DB.Update] lists the errors.
func (db *DB) Update(ctx context.Context, fn func(*Tx) error) error {
	return db.file.Update(ctx, db.inTx(fn))
}

// Accept is Update for new orders. On a disk that is short of room it returns ErrFull, on a damaged file ErrDamaged.
func (db *DB) Accept(ctx context.Context, fn func(*Tx) error) error {
	return db.file.Accept(ctx, db.inTx(fn))
}

// AcceptOrder is Accept for the decision on one event. On a server, fn's statements go out together with those of other
// orders, so it calls Tx.Alone before it reads anything that another order may change, such as a balance.
func (db *DB) AcceptOrder(ctx context.Context, eventID, orderID string, fn func(*Tx) error) error {
	return db.file.AcceptInStep(ctx, []string{eventID, orderID}, db.inTx(fn))
}

// Alone returns once no other order is in the middle of its decision.
func (tx *Tx) Alone() { tx.sql.Alone() }

// View runs fn on one snapshot of the file, for 5 s at most. [engine.DB.View] lists the errors.
func (db *DB) View(ctx context.Context, fn func(*Tx) error) error {
	return db.file.View(ctx, db.inTx(func(tx *Tx) error {
		tx.readOnly = true
		return fn(tx)
	}))
}

func (db *DB) inTx(fn func(*Tx) error) func(*engine.Tx) error {
	return func(sql *engine.Tx) error {
		tx := &Tx{sql: sql, db: db, now: sql.Now()}
		err := fn(tx)
		if err == nil {
			err = tx.followTouched()
		}
		if tx.wake {
			sql.OnCommit(db.signal)
		}
		return err
	}
}

// Wake is signalled after a commit that put tickets on the rail or made them due. It is a hint: one
// signal may stand for many commits.
func (db *DB) Wake() <-chan struct{} { return db.wake }

func (db *DB) signal() {
	select {
	case db.wake <- struct{}{}:
	default:
	}
}

// ErrNotFound says that there is no such row.
var ErrNotFound = errors.New("not found")

// Tx is one transaction. Its methods are the rules of this package; other packages can run no SQL in it.
type Tx struct {
	sql  *engine.Tx
	db   *DB
	now  int64
	wake bool // a ticket became due

	touched *[]string // orders whose book has changed, and was not followed yet; a pointer keeps Tx comparable

	readOnly bool
	backlog  *unindexed // kept if readOnly

	oneByOne   bool      // see forTickets
	claimBegan time.Time // pauses that end after it still count, so that one claim tries a skipped ticket once
}

// Now is the transaction's one moment in Unix milliseconds.
func (tx *Tx) Now() int64 { return tx.now }

func (tx *Tx) boot() (boot string, ms int64) { return tx.db.AgeClock() }

// seq hands out the next number of the one sequence over all tables.
func (tx *Tx) seq() (int64, error) { return tx.sql.Seqs(1) }

func (tx *Tx) exec(text string, args ...any) (changed int64, err error) {
	return tx.sql.Exec(text, args...)
}

func (tx *Tx) find(text string, args []any, dest ...any) (found bool, err error) {
	return tx.sql.Find(text, args, dest...)
}

func (tx *Tx) each(text string, args []any, row func(scan func(...any) error) error) error {
	return tx.sql.Each(text, args, row)
}

// collect returns the rows of the answer as scanned by row.
func collect[T any](tx *Tx, text string, args []any, row func(scan func(...any) error, into *T) error) ([]T, error) {
	all := []T{}
	err := tx.each(text, args, func(scan func(...any) error) error {
		var one T
		if err := row(scan, &one); err != nil {
			return err
		}
		all = append(all, one)
		return nil
	})
	return all, err
}

// first returns the first row of the answer, if there is one.
func first[T any](tx *Tx, text string, args []any, row func(scan func(...any) error, into *T) error) (T, bool, error) {
	all, err := collect(tx, text, args, row)
	if err != nil || len(all) == 0 {
		var none T
		return none, false, err
	}
	return all[0], true, nil
}
