package backup

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"os"

	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/platform"
)

// Swap is the names that the next Restore or Put to a path will use. A caller that changes more than the database saves it
// first, and can then tell after a kill how far the restore came.
type Swap struct {
	File    string
	Kept    string // the name that the old file gets; "" if it is gone or empty
	KeptWAL string // the name that its -wal gets; "" if there is none
}

// SwapAt plans a restore to path.
func SwapAt(path string) (s Swap, err error) {
	s.File, err = db.Resolve(path, false)
	if err != nil {
		return s, err
	}
	name := keptName(s.File)
	if sizeOf(s.File) > 0 {
		s.Kept = name
	}
	if sizeOf(s.File+"-wal") > 0 {
		s.KeptWAL = name + "-wal" // so SQLite reads the two together
	}
	return s, nil
}

func keptName(path string) string {
	for n := 1; ; n++ {
		name := fmt.Sprint(path, beforeRestore, n)
		if sizeWithWAL(name) == 0 {
			return name
		}
	}
}

// Put moves a finished, closed database from the same disk into the place of the file. What is left of the old file, be it
// whole, cut, spoilt or only a -wal, is set aside. ErrRefused means that nothing was touched: the old file is in use, is
// another program's or a newer one's, or has moved to PostgreSQL. After a kill, the next use of the path finishes the swap or
// rolls it back: see db.SwapJournal.
func (s Swap) Put(ctx context.Context, finished string) error {
	return s.put(ctx, finished, false, func() {})
}

// put is Put. With check, the next start verifies the new file. crashPoint is called between the steps.
func (s Swap) put(ctx context.Context, finished string, check bool, crashPoint func()) error {
	if err := checkVacant(ctx, s.File); err != nil {
		return err
	}
	now, err := SwapAt(s.File)
	if err != nil {
		return err
	}
	if now != s {
		return db.Refuse("%s has changed meanwhile: try again; nothing was touched", s.File)
	}
	platform.InheritOwner(finished, s.File)
	journal, err := db.BeginSwap(db.Swap(s), check)
	if err != nil {
		return err
	}
	crashPoint()
	err = s.exchange(finished, crashPoint)
	crashPoint()
	restored, unsettled := journal.End()
	if err == nil {
		return unsettled
	}
	if !restored {
		err = fmt.Errorf("the database was not replaced: %w", err)
	}
	return errors.Join(err, unsettled)
}

func (s Swap) exchange(finished string, crashPoint func()) error {
	if err := s.setAside(crashPoint); err != nil {
		return err
	}
	crashPoint()
	// The lock files of a crash say how many commits the file must have. They go before the new file comes, or a kill would
	// leave it calling itself damaged. If the old file is put back, it can no longer be checked against them.
	removeAll(outbox.LocksBeside(s.File))
	if sizeOf(s.File+"-wal") > 0 {
		return &db.InUseError{File: s.File} // a program has opened it since checkVacant
	}
	removeAll([]string{s.File + "-wal", s.File + "-shm"})
	return db.RenameSynced(finished, s.File)
}

func removeAll(names []string) {
	for _, name := range names {
		_ = platform.Remove(name) // most are not there
	}
}

// setAside gives a lone file a second name: if a kill left the path empty, the next start might make a new file that knows
// no refund. A file with a -wal moves first instead, since without that -wal it would pass for whole and lack orders.
func (s Swap) setAside(crashPoint func()) error {
	if s.Kept != "" {
		linked := s.KeptWAL == "" && os.Link(s.File, s.Kept) == nil // FAT has no links
		if linked {
			return nil
		}
		if err := db.RenameSynced(s.File, s.Kept); err != nil {
			return err
		}
	}
	if s.KeptWAL == "" {
		return nil
	}
	crashPoint()
	return db.RenameSynced(s.File+"-wal", s.KeptWAL)
}

// Settle reports whether the restored file is in place. If it is not, the old file and its -wal have their names again.
func (s Swap) Settle() (restored bool, err error) { return db.Swap(s).Settle() }

// Undo removes a restored file that has taken no order yet, and puts the old one back.
func (s Swap) Undo() error {
	if served(s.File) {
		return db.Refuse("%s is in use by a running process, so the restore stays", s.File)
	}
	for _, name := range db.Companions(s.File) {
		if err := platform.Remove(name); err != nil && !errors.Is(err, os.ErrNotExist) {
			return err
		}
	}
	replacedInOneStep := s.Kept != "" && s.KeptWAL == ""
	if replacedInOneStep {
		return db.RenameSynced(s.Kept, s.File)
	}
	if err := platform.Remove(s.File); err != nil {
		return err
	}
	return db.Swap(s).PutBack()
}

// checkVacant refuses a path whose file must not be replaced.
func checkVacant(ctx context.Context, path string) error {
	if err := db.CheckUnused(ctx, path); err != nil {
		return err
	}
	if served(path) {
		return &db.InUseError{File: path}
	}
	if !mayHaveRows(ctx, path) {
		return nil
	}
	if !db.MayBeOurs(ctx, path) {
		return db.CheckOurs(ctx, path, path)
	}
	err := db.Inspect(ctx, path, func(c *sql.Conn) error { return db.CheckNotClosed(ctx, c, path) })
	if errors.Is(err, db.ErrRefused) {
		return err
	}
	return nil // it may be beyond reading
}

func mayHaveRows(ctx context.Context, path string) bool {
	return sizeOf(path) > 0 && !db.CreationUnfinished(ctx, path)
}

// served reports whether a server or a relay runs on the file at path.
func served(path string) bool {
	for _, name := range outbox.LocksBeside(path) {
		lock := platform.NewLock(name, os.O_RDONLY)
		free, err := lock.TryRLock()
		_ = lock.Unlock()
		if err != nil { // CheckUnused has asked SQLite's own locks
			continue
		}
		if !free {
			return true
		}
	}
	return false
}
