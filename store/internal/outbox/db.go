package outbox

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"comanda/store/internal/engine"
	"comanda/store/internal/platform"
)

// file is the engine under an unexported name, so that other packages can't reach its Update and write free SQL.
type file = engine.DB

// DB is the outbox of one open database. It is safe for concurrent use. Its methods about the file itself (Path, Close,
// Checkpoint, Listen, Query and others) are the engine's.
type DB struct {
	*file
	opt    engine.Options
	hooks  func(*Tx) Hooks
	runs   RunHooks
	orders OrderSQL
	wake   chan struct{}

	mu      sync.Mutex              // guards the two maps
	passes  map[string]int64        // the last pass of each relay of this process, by holder, in Unix milliseconds
	targets map[string]*targetState // by name

	floorsChecked atomic.Int64              // see checkFloors
	contested     atomic.Bool               // another relay took tickets of the last draft of a claim
	overtakenAt   atomic.Pointer[time.Time] // when that last happened to a ClaimWith
	floorsLag     atomic.Bool               // the next claim by template raises them

	digests engine.DigestCache
	skipped skipList
	rebuilt atomic.Pointer[time.Time] // see RebuiltWithin

	synchronised func() (bool, error) // see ClockSynchronised

	alone       bool        // neither a -wal nor a lock file lay beside the file
	overwritten atomic.Bool // by an older copy, and no epoch has begun for it
	movedIn     atomic.Bool
	grounded    atomic.Pointer[Grounding]
	verdict     atomic.Pointer[verdict] // see DamageOf
}

// targetState is what a process remembers of a real target from one claim to the next.
type targetState struct {
	needsGeneral   atomic.Bool  // its latest tickets did not fit its template
	halts          atomic.Int64 // see Claim.Interrupted
	arrivalsToSkip atomic.Int64 // see arrivalBackoff
}

func (db *DB) stateOf(target string) *targetState {
	db.mu.Lock()
	defer db.mu.Unlock()
	if db.targets[target] == nil {
		db.targets[target] = &targetState{}
	}
	return db.targets[target]
}

// Open is [engine.Open], and notes the signs by which MoveIn tells a copy from the original.
func Open(ctx context.Context, path string, opt engine.Options, above Above) (*DB, error) {
	db := &DB{hooks: above.Hooks, runs: above.Runs.withDefaults(), orders: above.Orders, wake: make(chan struct{}, 1), synchronised: opt.Synchronised}
	db.passes, db.targets = map[string]int64{}, map[string]*targetState{}
	if db.hooks == nil {
		db.hooks = func(*Tx) Hooks { return noHooks{} }
	}
	if db.synchronised == nil {
		db.synchronised = platform.ClockSynchronised
	}
	opt.AfterFailover = db.inTx((*Tx).afterFailover)
	f, err := engine.Open(ctx, path, opt)
	if err != nil {
		return nil, err
	}
	db.file = f
	db.opt = f.Options()
	if db.OnServer() {
		if err := db.noteDump(ctx); err != nil {
			return nil, errors.Join(err, db.Close())
		}
		return db, nil
	}
	db.alone = !f.HadWAL() && len(LocksBeside(f.Path())) == 0
	db.overwritten.Store(db.behindWatermark(ctx))
	return db, nil
}

// SchemaVersion is the number of the last step that the database has.
func SchemaVersion(db *DB) int { return engine.VersionOf(db.file) }

// FoundSchemaVersion is the version of the schema before it was opened, or 0 for an empty database.
func FoundSchemaVersion(db *DB) int { return engine.FoundVersionOf(db.file) }

// ApplicationDigest is [engine.DigestCache.Of] for a file.
func ApplicationDigest(ctx context.Context, db *DB) (string, error) {
	return db.digests.Of(ctx, db.file)
}

// Update is [engine.DB.Update] with the hooks.
func (db *DB) Update(ctx context.Context, fn func(*Tx) error) error {
	return db.file.Update(ctx, db.inTx(fn))
}

// Accept is [engine.DB.Accept] with the hooks.
func (db *DB) Accept(ctx context.Context, fn func(*Tx) error) error {
	return db.file.Accept(ctx, db.inTx(fn))
}

// UpdateDraft is [engine.DB.UpdateDraft] with the hooks.
func (db *DB) UpdateDraft(ctx context.Context, keys []string, fn func(*Tx) error) error {
	return db.file.UpdateDraft(ctx, keys, db.inTx(fn))
}

// AcceptDraft is [engine.DB.AcceptDraft] with the hooks.
func (db *DB) AcceptDraft(ctx context.Context, keys []string, fn func(*Tx) error) error {
	return db.file.AcceptDraft(ctx, keys, db.inTx(fn))
}

// View is [engine.DB.View] with the hooks.
func (db *DB) View(ctx context.Context, fn func(*Tx) error) error {
	return db.file.View(ctx, db.inView(fn))
}

// ViewDraft is [engine.DB.ViewDraft] with the hooks.
func (db *DB) ViewDraft(ctx context.Context, fn func(*Tx) error) error {
	return db.file.ViewDraft(ctx, db.inView(fn))
}

func (db *DB) inView(fn func(*Tx) error) func(*engine.Tx) error {
	return db.inTx(func(tx *Tx) error {
		tx.readOnly = true
		return fn(tx)
	})
}

func (db *DB) inTx(fn func(*Tx) error) func(*engine.Tx) error {
	return func(sql *engine.Tx) error {
		tx := &Tx{sql: sql, db: db, now: sql.Now()}
		tx.hooks = db.hooks(tx)
		err := tx.run(fn)
		if tx.wake {
			sql.OnCommit(db.signal)
		}
		return err
	}
}

// run calls fn, and then lets the layers above finish their part.
func (tx *Tx) run(fn func(*Tx) error) error {
	if err := fn(tx); err != nil {
		return err
	}
	return tx.hooks.BeforeCommit()
}

// Wake is signalled after a commit that added tickets or made them due. It is a hint: one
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

// Tx is the outbox's side of one transaction.
type Tx struct {
	sql   *engine.Tx
	db    *DB
	hooks Hooks
	now   int64
	wake  bool // a ticket became due

	readOnly    bool
	overwriting bool // see Overwriting

	claiming   *claiming // nil outside ClaimWith
	oneByOne   bool      // see forTickets
	claimBegan time.Time // pauses that end after it still count, so that one claim tries a skipped ticket once

	lastTarget engine.Memo[string, []Target]
	lastEpoch  engine.Memo[struct{}, Epoch]
}

// Now is the transaction's one moment in Unix milliseconds.
func (tx *Tx) Now() int64 { return tx.now }

// Alone has a draft decided after the orders before it, and not in step with them. A decision calls it if it reads what
// another order may add, such as the order of a payment.
func (tx *Tx) Alone() { tx.sql.Alone() }

// Together runs functions of which none relies on what another reads or writes. On a server their statements share round
// trips: see [engine.Tx.ForAll].
func (tx *Tx) Together(fns ...func() error) error { return tx.sql.Together(fns...) }

// WhenSure is [engine.Tx.WhenSure].
func (tx *Tx) WhenSure(fn func()) { tx.sql.WhenSure(fn) }

func (tx *Tx) boot() (boot string, ms int64) { return tx.db.AgeClock() }

// SQL is the engine's transaction, in which a higher layer runs its statements.
func SQL(tx *Tx) *engine.Tx { return tx.sql }

// DBOf is the database of a transaction.
func DBOf(tx *Tx) *DB { return tx.db }

// HooksOf returns the hooks that Above.Hooks has made for a transaction.
func HooksOf(tx *Tx) Hooks { return tx.hooks }

// InView reports whether a transaction only reads, so that its answers can't change.
func InView(tx *Tx) bool { return tx.readOnly }

// MadeDue has the commit signal Wake. A higher layer calls it when a statement of its own has made a ticket due.
func MadeDue(tx *Tx) { tx.wake = true }

// LogOnCommit writes a line to the process's log if the transaction commits.
func LogOnCommit(tx *Tx, message string, args ...any) {
	tx.sql.OnCommit(func() { tx.db.opt.Log.Info(message, args...) })
}
