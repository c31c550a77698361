package whole

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"comanda/handlers/ops/drives"
	"comanda/handlers/settings"
	"comanda/schema/health"
	"comanda/store"
	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/outbox"
)

// ErrBusy says that another backup is being made.
var ErrBusy = errors.New("another backup is being made: try again when it has ended")

// ErrUnsaved says that the shop's disk did not take a change, which holds until the server stops.
var ErrUnsaved = errors.New("the box's disk did not take the change")

// ErrOldKeyKept says that a new recovery key could not be written beside the settings.
var ErrOldKeyKept = errors.New("the new key opens all further backups, but the old one is still beside the settings, and lets in after a loss")

// Keeper makes the whole backups of a running shop. They need no write to the shop's disk: what that does not take of
// their record is held in memory.
type Keeper struct {
	db       *store.DB
	file     string                 // the shop's database; see InPlaceOf
	ofFile   func() (Record, error) // nil if that is db
	line     *settings.CommandLine
	keep     int
	disk     db.Options
	mounter  drives.Client
	schedule *backup.Schedule
	failures int // in a row; only the schedule's turn reads and writes it

	writing     sync.Mutex   // to the stick
	since       atomic.Int64 // when the running write began, in Unix milliseconds; 0 if none runs
	hasWritten  atomic.Bool  // to a stick, since the keeper was made
	maySleep    atomic.Bool  // see ExpectSleep
	downloading atomic.Bool

	tables atomic.Pointer[string] // the digest of the application's tables when they were last read; nil before that

	logging  sync.Mutex
	unlogged atomic.Pointer[[]outbox.OperatorAction] // the latest line of each kind that the database did not take

	noting      sync.Mutex
	note        atomic.Pointer[stickNote]
	noteUnsaved bool
}

// NewKeeper keeps the backups of that many days on a stick, and as many of those that were asked for. line may be nil.
func NewKeeper(database *store.DB, line *settings.CommandLine, keep int, disk db.Options) *Keeper {
	k := &Keeper{db: database, file: database.Path(), line: line, keep: max(keep, 1), disk: db.Options{Now: database.Now, Space: disk.Space},
		schedule: backup.NewSchedule(database.Backups, MostLost)}
	k.schedule.FollowCommits()
	k.unlogged.Store(new([]outbox.OperatorAction))
	k.note.Store(new(stickNote))
	k.readNote()
	return k
}

// InPlaceOf has a new keeper back up the database at path, which could not be opened for writing and for which its own
// stands in. It then writes to neither, and must not Run.
func (k *Keeper) InPlaceOf(path string) {
	k.file = realPath(path)
	k.ofFile = sync.OnceValues(func() (Record, error) {
		r, err := recordAt(context.Background(), k.file)
		return r.with(r.newerIn(keptFor(k.line), k.file)...), err
	})
	_, _ = k.ofFile() // now, so that no page has the file open
	k.readNote()
}

// File is the path of the database that is backed up.
func (k *Keeper) File() string { return k.file }

// Busy reports whether a backup is being made.
func (k *Keeper) Busy() bool { return k.since.Load() != 0 || k.downloading.Load() }

// Record is ReadRecord with the lines that the database did not take.
func (k *Keeper) Record(tx *outbox.Tx) (r Record, err error) {
	if k.ofFile != nil {
		r, err = k.ofFile()
	} else {
		r, err = ReadRecord(tx)
	}
	return r.with(*k.unlogged.Load()...), err
}

func (k *Keeper) record(ctx context.Context) (r Record, err error) {
	err = k.db.View(ctx, func(tx *outbox.Tx) (err error) { r, err = k.Record(tx); return err })
	return r, err
}

// log adds lines to the record. After ErrUnsaved they are in memory, and go into the database with the next ones.
func (k *Keeper) log(ctx context.Context, lines ...outbox.OperatorAction) error {
	k.logging.Lock()
	defer k.logging.Unlock()
	all := slices.Clone(*k.unlogged.Load())
	for _, line := range lines {
		line.At = k.db.Now().UnixMilli()
		all = slices.DeleteFunc(all, func(old outbox.OperatorAction) bool { return old.Code == line.Code && old.Subject == line.Subject })
		all = append(all, line)
	}
	if k.ofFile != nil {
		k.unlogged.Store(&all)
		return ErrUnsaved
	}
	err := k.db.Update(context.WithoutCancel(ctx), func(tx *outbox.Tx) error {
		for _, line := range all {
			if err := tx.LogAct(line); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		k.unlogged.Store(&all)
		return fmt.Errorf("%w: %v", ErrUnsaved, err)
	}
	k.unlogged.Store(new([]outbox.OperatorAction))
	return nil
}

// Recall makes the database and what is Kept beside managed settings agree on the newer key and the newer stick. It is
// for the start of a shop's own database, and not for a held one.
func (k *Keeper) Recall(ctx context.Context) error {
	if managedFile(k.line) == "" {
		return nil
	}
	r, err := k.record(ctx)
	if err != nil {
		return err
	}
	if newer := r.newerIn(keptFor(k.line), k.file); len(newer) > 0 {
		err = k.log(ctx, newer...)
	}
	return errors.Join(err, k.keepBeside(ctx))
}

func (k *Keeper) keepBeside(ctx context.Context) error {
	k.logging.Lock() // or an older record could be written last
	defer k.logging.Unlock()
	r, err := k.record(context.WithoutCancel(ctx))
	if err != nil {
		return err
	}
	return r.keepBeside(k.line)
}

// SetKey brings a recovery key into force, also if it returns ErrUnsaved or ErrOldKeyKept. The stick gets a backup for it at once.
func (k *Keeper) SetKey(ctx context.Context, public, who string) error {
	defer k.schedule.Ring()
	_ = k.Recall(ctx) // a command may be the first to open a restored database, whose stick must not replace a newer one
	err := k.log(ctx, madeKey(who, public))
	unkept := k.keepBeside(ctx)
	if stale := keptFor(k.line).Key; stale != "" && stale != public { // it would let in after a loss
		return errors.Join(err, fmt.Errorf("%w: %v", ErrOldKeyKept, unkept))
	}
	return err // the next start writes it beside the settings, if that has failed
}

// take is a copy for the shop's recovery key.
func (k *Keeper) take(ctx context.Context, r Record) (*Copy, error) {
	if r.Key.ID == 0 {
		return nil, ErrKeyless
	}
	if err := k.db.CheckPath(); err != nil {
		return nil, err
	}
	c, err := Take(ctx, k.file, k.line, k.disk)
	if err == nil {
		k.tables.Store(&c.tables)
	}
	blamesFile := errors.Is(err, db.ErrDamaged) || db.IsDamage(err)
	if blamesFile && k.ofFile == nil && k.db.Damage() == nil { // or the shop would trade on, and no backup would have it
		_, _ = k.db.Backups.CheckFile(ctx, true) // it marks the file, or mends an index
		k.db.Jobs().Changed()
	}
	return c, err
}

// takeCompressed is take for the stick and the bucket.
func (k *Keeper) takeCompressed(ctx context.Context, r Record) (*Copy, error) {
	c, err := k.take(ctx, r)
	if err != nil {
		return nil, err
	}
	if err := c.compress(); err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}

// Download writes a backup to the writer that begin returns. One that a browser on the box itself has asked for is
// recorded as such, since it stays on the shop's disk.
func (k *Keeper) Download(ctx context.Context, who string, atTheBox bool, begin func(name string, size int64) io.Writer) error {
	if !k.downloading.CompareAndSwap(false, true) {
		return ErrBusy
	}
	defer k.downloading.Store(false)
	r, err := k.record(ctx)
	if err != nil {
		return err
	}
	c, err := k.take(ctx, r)
	if err != nil {
		return err
	}
	defer c.Close()
	size, err := c.Size(r.Key.Detail)
	if err != nil {
		return err
	}
	if err := c.Encrypt(ctx, begin(c.Name()+Suffix, size), r.Key.Detail); err != nil {
		return err
	}
	c.Close()
	line := outbox.OperatorAction{Who: who, Code: downloaded, Action: "downloaded", Subject: ofSaved, Detail: c.Name() + Suffix}
	if atTheBox {
		line.Code, line.Action = downloadedHere, "downloaded on this box"
	}
	_ = k.log(ctx, line) // the browser has it all the same
	return nil
}

// Failure is why the latest backup did not reach the stick whole, or nil. It is remembered across a restart. It does not
// block, whatever the stick does.
func (k *Keeper) Failure() error {
	if k.isStuck() {
		return errStuck
	}
	if fault := k.note.Load().Fault; fault != (stickFailure{}) {
		return fault
	}
	return nil
}

// ExpectSleep keeps a backup that a suspend interrupts overnight from passing for one that hangs. It gets its time once more.
func (k *Keeper) ExpectSleep() { k.maySleep.Store(true) }

func (k *Keeper) isStuck() bool {
	began := k.since.Load()
	if began == 0 || !k.schedule.Stuck(time.UnixMilli(began)) {
		return false
	}
	if !k.maySleep.Load() {
		return true
	}
	k.since.CompareAndSwap(began, k.db.Now().UnixMilli())
	k.maySleep.Store(false)
	return false
}

var errStuck = errors.New("a backup has not ended for hours: pull the stick, and take another")

// Problems has a backup to the stick that failed or hangs. It does not block.
func (k *Keeper) Problems() health.List {
	err := k.Failure()
	if err == nil {
		return nil
	}
	if errors.Is(err, errStuck) {
		return health.List{health.New(health.StickStuck, "")}
	}
	return health.List{health.New(health.StickFailed, "", "Error", err)}
}
