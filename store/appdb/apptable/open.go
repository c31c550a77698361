package apptable

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net/url"
	"os"
	"time"

	"comanda/store/db"
	"comanda/store/platform"
)

// This file chooses how the application's file is opened. An ordinary connection would harm the application: its lock fails a
// statement that has no busy timeout, and as the last connection it checkpoints and deletes the WAL, perhaps during a backup.
//
// A row may move money. So no read takes a row that was not committed, or lacks one that was committed before the read began.

// The ways to open the file. SQLite alone reads its pages, its WAL and its journal.
const (
	immutable = "mode=ro&immutable=1"        // takes no lock, and ignores the WAL and the journal
	readOnly  = "mode=ro&_busy_timeout=2000" // never checkpoints, and can't roll a hot journal back
	ordinary  = "mode=rw&_query_only=ON&_busy_timeout=2000"

	readOnlyIndex = readOnly + "&readonly_shm=1" // does not rebuild the WAL's index either, and fails without one
)

const (
	pause       = time.Millisecond
	longestWait = 2 * time.Second
	// After so many changes in one read, an ordinary connection ends the starvation, or recovers a hot journal.
	mostChanges = 30
)

var (
	errChanged = errors.New("the file has changed during the read")

	// These two are waited out.
	errLocked    = errors.New("the database is locked exclusively, as in a large transaction or with locking_mode=EXCLUSIVE")
	errHiddenWAL = errors.New("it is open in WAL mode, but its WAL is not beside it: mount the application's directory")

	errMountedAlone = errors.New("it is in WAL mode and mounted alone, which hides its newest rows: mount its directory instead")
)

// fileRead is one call of Source.Read without a pool.
type fileRead struct {
	path           string // see resolve
	isMountedAlone bool
	read           func(*Table) error
}

func readFile(ctx context.Context, path string, read func(*Table) error) error {
	_, err := statFile(path)
	if err != nil {
		return err
	}
	err = CheckFilesystem(path)
	if err != nil {
		return err
	}
	target := resolve(path)
	r := fileRead{path: target, isMountedAlone: platform.MountedAlone(target), read: read}
	changes := 0
	waitingSince := time.Now()
	for changes < mostChanges {
		err := r.attempt(ctx)
		switch {
		case errors.Is(err, errChanged):
			changes++
			waitingSince = time.Now()
		case errors.Is(err, errLocked), errors.Is(err, errHiddenWAL):
			if time.Since(waitingSince) > longestWait {
				return err
			}
		default:
			return err
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		time.Sleep(pause)
	}
	return r.readOrdinarily(ctx)
}

// attempt makes all its looks between two stamps of the file, and their order matters.
func (r fileRead) attempt(ctx context.Context) error {
	hasReliableTimes := platform.HasReliableTimes(r.path)
	if !hasReliableTimes && !r.isMountedAlone {
		return r.readOrdinarily(ctx)
	}
	file, err := stampOfFile(r.path)
	if err != nil {
		return err
	}
	wal, err := stampOfWAL(r.path)
	if err != nil {
		return err
	}
	showsWrites := false
	if wal.size == 0 && hasReliableTimes {
		showsWrites = file.awaitNextTick()
	}
	isOnlyReader, endTurn := r.takeTurn(ctx, wal)
	defer endTurn()
	state, err := platform.ProbeDatabase(r.path)
	if errors.Is(err, errors.ErrUnsupported) {
		return r.readOrdinarily(ctx)
	}
	if err != nil {
		return err
	}
	usesWAL := wal.size > 0 || (wal.exists() && state.IsInWALMode) // SQLite ignores an empty one in the other modes
	switch {
	case r.isMountedAlone && state.IsInWALMode:
		return errMountedAlone
	case state.IsExclusive: // the only sign of a cache spill in the journal modes MEMORY and OFF
		return errLocked
	case state.HasJournal && !state.IsReserved: // it may be hot
		return errChanged
	case usesWAL:
		err := r.readAs(ctx, readOnly, file.id)
		if isOnlyReader && r.wasClosedSince(state, wal) {
			r.makeUpForCheckpoint(ctx)
		}
		return err
	case state.IsInWALMode && state.IsHeld:
		return errHiddenWAL
	case !showsWrites:
		return r.readOrdinarily(ctx)
	}
	return r.readWithoutLock(ctx, file)
}

// readWithoutLock accepts neither rows nor an error from a file that was written meanwhile. Its bytes can't tell that, since a cache
// spill and its rollback restore them all.
func (r fileRead) readWithoutLock(ctx context.Context, before stamp) error {
	readErr := r.readAs(ctx, immutable, before.id)
	after, err := stampOfFile(r.path)
	if err != nil {
		return err
	}
	if after != before {
		return errChanged
	}
	return readErr
}

// takeTurn lets comanda's readers of a WAL go one at a time, also across processes. One would otherwise take another's lock for the
// application's, and checkpoint when that lock is gone. SQLite locks no WAL, and does not use flock(2), so it never meets this lock.
func (r fileRead) takeTurn(ctx context.Context, wal stamp) (isOnlyReader bool, endTurn func()) {
	if !wal.exists() {
		return false, func() {}
	}
	lock := platform.NewLock(r.path+"-wal", os.O_RDONLY)
	endTurn = func() { _ = lock.Unlock() }
	began := time.Now()
	for time.Since(began) < longestWait/2 && ctx.Err() == nil { // a suspended reader must not stop the others
		isLocked, err := lock.TryLock()
		if err != nil { // the WAL is gone, and the one that this read creates must not stay
			return errors.Is(err, os.ErrNotExist), endTurn
		}
		if isLocked {
			return true, endTurn
		}
		time.Sleep(pause)
	}
	return false, endTurn
}

// wasClosedSince reports whether the application has had the file open since a look, and has it open no longer.
func (r fileRead) wasClosedSince(before platform.DatabaseState, walBefore stamp) bool {
	now, err := platform.ProbeDatabase(r.path)
	if err != nil {
		return false
	}
	wal, err := stampOfWAL(r.path)
	if err != nil {
		return false
	}
	wasOpen := before.IsHeld || wal != walBefore
	return wasOpen && !now.IsHeld
}

// makeUpForCheckpoint does what the application's last connection would have done at its close, but for the lock of a read. A copy
// of the file alone would otherwise lack the newest commits. A failure leaves them in the WAL.
func (r fileRead) makeUpForCheckpoint(ctx context.Context) {
	r.read = func(*Table) error { return nil }
	_ = r.readOrdinarily(context.WithoutCancel(ctx))
}

// readOrdinarily writes only where it surely sees the application's locks. Elsewhere SQLite would take itself for the only
// connection: it would delete a live WAL, rebuild a live index, or roll a live transaction back.
func (r fileRead) readOrdinarily(ctx context.Context) error {
	info, err := statFile(r.path)
	if err != nil {
		return err
	}
	if platform.IsKnownLocal(r.path) {
		return r.readAs(ctx, ordinary, info.ID)
	}
	_, err = platform.Stat(r.path + "-shm")
	if errors.Is(err, os.ErrNotExist) {
		return r.readAs(ctx, readOnly, info.ID)
	}
	return r.readAs(ctx, readOnlyIndex, info.ID)
}

func (r fileRead) readAs(ctx context.Context, way string, id platform.FileID) (err error) {
	options, err := url.ParseQuery(way)
	if err != nil {
		return err
	}
	pool, err := sql.Open(db.DriverName, db.FileURI(r.path, options))
	if err != nil {
		return fmt.Errorf("open it: %w", err)
	}
	defer func() { err = errors.Join(err, pool.Close()) }()
	t := &Table{Identity: identityOf(r.path, id), IsMountedAlone: r.isMountedAlone}
	return t.readThrough(ctx, pool, r.read)
}
