package db

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"comanda/schema"
	"comanda/store/platform"
)

// identity identifies the file, its -wal and its -shm as they were opened. SQLite keeps using open files after they
// are removed or replaced: answered commits would be lost, and another process at the same path would share no lock
// with this one.
type identity struct{ file, wal, shm *platform.FileInfo }

func (id identity) isFile(st *platform.FileInfo) bool { return id.file != nil && st.ID == id.file.ID }

// Identity tells the file from its copies.
func (db *DB) Identity() platform.Identity {
	if db.OnServer() {
		return platform.Identity{}
	}
	return platform.IdentityOf(db.path)
}

// Paths are those of the file, its -wal and its -shm.
func (db *DB) Paths() []string { return []string{db.path, db.path + "-wal", db.path + "-shm"} }

// noteIdentity records the three files once they are open. A database that existed before must still be the same file.
func (db *DB) noteIdentity() error {
	file, err := platform.Stat(db.path)
	if err != nil {
		return fmt.Errorf("stat the file that was just opened: %w", err)
	}
	if db.identity.file != nil && file.ID != db.identity.file.ID {
		return fmt.Errorf("%w: %s", ErrMoved, db.path)
	}
	db.identity.file, db.reached.size, db.reached.written = file, file.Size(), file.ModTime()
	if wal, err := platform.Stat(db.path + "-wal"); err == nil {
		db.identity.wal = wal
	}
	if platform.EmptyingChangesID(filepath.Dir(db.path)) { // a checkpoint would look like a replaced -wal
		db.identity.wal = nil
	}
	if shm, err := platform.Stat(db.path + "-shm"); err == nil {
		db.identity.shm = shm
	}
	return nil
}

// CheckPath returns ErrMoved when the file, its -wal or its -shm was removed, moved or replaced since Open. It opens
// nothing.
func (db *DB) CheckPath() error {
	if db.reached.overwritten.Load() {
		return fmt.Errorf("%w: an older copy was written over %s", ErrMoved, db.path)
	}
	names := db.Paths()
	for i, was := range []*platform.FileInfo{db.identity.file, db.identity.wal, db.identity.shm} {
		if was != nil && !isAt(names[i], was) {
			return fmt.Errorf("%w: %s", ErrMoved, names[i])
		}
	}
	return nil
}

// reached is how far the writer has seen the file come. cp keeps a file's identity, but an older copy sets these back.
type reached struct {
	size, seq   int64
	written     time.Time
	overwritten atomic.Bool
}

// stepOfPrevious is the schema step that adds sequence.previous.
const stepOfPrevious = 20

// noteCommit records the state after a commit, whose checkpoint may have written to the file.
func (db *DB) noteCommit(tx *Tx) {
	db.reached.seq = max(db.reached.seq, tx.next)
	if st, err := platform.Stat(db.path); err == nil && db.identity.isFile(st) {
		db.reached.size, db.reached.written = max(db.reached.size, st.Size()), st.ModTime()
	}
}

// checkOverwritten returns ErrMoved, for good, once an older copy was written over the open file. SQLite would go on
// from the pages in its cache.
func (db *DB) checkOverwritten(tx *Tx) error {
	seq, err := tx.CommittedSeq()
	if db.version >= stepOfPrevious {
		tx.previous = seq
	}
	older := err == nil && seq < db.reached.seq
	if st, statErr := platform.Stat(db.path); statErr == nil && db.identity.isFile(st) {
		if st.Size() < db.reached.size { // after a VACUUM the database has fewer pages too
			var pages int64
			_, err = tx.Find(`PRAGMA page_count`, nil, &pages)
			// A file that another process has shrunk may have grown again, in the -wal alone.
			size := pages * schema.PageSize
			older = older || IsDamage(err) || (size >= db.reached.size && size > st.Size()+db.WALBytes())
		}
		if !older && !st.ModTime().Equal(db.reached.written) && behindWAL(tx.ctx, db.path) {
			older = behindWAL(tx.ctx, db.path) // again, since another process's checkpoint can tear a read
		}
		db.reached.size, db.reached.written = st.Size(), st.ModTime()
	}
	if older {
		db.reached.overwritten.Store(true)
		return db.CheckPath()
	}
	return err
}

func isAt(name string, was *platform.FileInfo) bool {
	_, same := platform.SizeIfSame(name, was.ID)
	return same
}

// mayClose returns ErrMoved when closing would do harm. On the last close SQLite writes its open -wal into the file
// and removes the -wal and the -shm by name. It does not check whether those two were replaced, so it could overwrite
// commits of another process. A missing or empty -wal is the exception: our commits are then in the open one alone,
// and only closing saves them.
func (db *DB) mayClose() error {
	err := db.CheckPath()
	if err == nil || db.identity.file == nil { // never opened
		return nil
	}
	if db.reached.overwritten.Load() || db.identity.shm == nil || !isAt(db.path, db.identity.file) || !isAt(db.path+"-shm", db.identity.shm) {
		return err
	}
	if st, statErr := platform.Stat(db.path + "-wal"); errors.Is(statErr, os.ErrNotExist) || (statErr == nil && st.Size() == 0) {
		return nil
	}
	return err
}
