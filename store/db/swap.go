package db

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"comanda/store/platform"
)

// Swap is the names that the replacement of a closed file uses. Package backup makes the replacement. Its recovery is
// here, since it comes before any use of the path.
type Swap struct {
	File    string
	Kept    string // the name that the old file gets; "" if it is gone or empty
	KeptWAL string // the name that its -wal gets; "" if there is none
}

// Settle reports whether the new file is in place. If it is not, the old file and its -wal have their names again.
func (s Swap) Settle() (replaced bool, err error) {
	file, err := platform.Stat(s.File)
	if errors.Is(err, os.ErrNotExist) {
		return false, s.PutBack()
	}
	if err != nil {
		return false, err
	}
	if file.Size() == 0 {
		return false, s.PutBack()
	}
	if s.Kept == "" {
		return true, nil
	}
	kept, err := platform.Stat(s.Kept)
	switch {
	case errors.Is(err, os.ErrNotExist):
		return false, nil
	case err != nil:
		return false, err
	case file.ID == kept.ID:
		return false, platform.Remove(s.Kept)
	}
	return kept.Size() > 0, nil // an empty file may have had the name before
}

// PutBack returns what was set aside to an empty path. The -wal goes first, since the file alone would pass for whole.
func (s Swap) PutBack() error {
	if sizeOf(s.KeptWAL) > 0 {
		if err := RenameSynced(s.KeptWAL, s.File+"-wal"); err != nil {
			return err
		}
	}
	if sizeOf(s.Kept) == 0 {
		return nil
	}
	_ = platform.Remove(s.Kept + "-shm") // a reader may have left one
	return RenameSynced(s.Kept, s.File)
}

// RenameSynced renames a file, and waits until its new name is on the disk.
func RenameSynced(from, to string) error {
	if err := platform.Rename(from, to); err != nil {
		return err
	}
	return platform.SyncName(to)
}

// swapSuffix ends the name of a swap's journal.
const swapSuffix = ".swapping"

// swapWait is how long a process waits for the journal's lock. A swap is a few renames.
const swapWait = 10 * time.Second

// SwapJournal is a file beside the database that says which names a swap uses. It is on the disk before the first rename,
// and locked while its process lives. So Resolve can tell a killed swap from a running one, and recover it.
type SwapJournal struct {
	swap  Swap
	check bool // the new file gets CheckAtStart
	lock  platform.Lock
}

// swapRecord is the journal's content. It has only the endings of the names, so the folder may be moved.
type swapRecord struct {
	Kept    string `json:"kept"`
	KeptWAL string `json:"kept_wal"`
	Check   bool   `json:"check"`
}

// BeginSwap writes the journal. The caller calls End after its renames, whether or not they have succeeded. With check,
// the next start verifies the new file.
func BeginSwap(s Swap, check bool) (*SwapJournal, error) {
	lock, err := lockJournal(s.File, os.O_RDWR|os.O_CREATE)
	if err != nil {
		return nil, err
	}
	if sizeOf(lock.Path()) > 0 {
		_ = lock.Unlock()
		return nil, Refuse("%s has changed meanwhile: try again; nothing was touched", s.File)
	}
	platform.InheritOwner(lock.Path(), s.File)
	record := swapRecord{Kept: strings.TrimPrefix(s.Kept, s.File), KeptWAL: strings.TrimPrefix(s.KeptWAL, s.File), Check: check}
	if err := record.write(lock.Path()); err != nil {
		return nil, errors.Join(err, platform.Remove(lock.Path()), lock.Unlock())
	}
	return &SwapJournal{swap: s, check: check, lock: lock}, nil
}

func (r swapRecord) write(path string) error {
	f, err := platform.OpenFile(path, os.O_RDWR|platform.NoFollow)
	if err != nil {
		return err
	}
	if err := errors.Join(json.NewEncoder(f).Encode(r), f.Sync(), f.Close()); err != nil {
		return err
	}
	return platform.SyncName(path)
}

// End finishes the swap if the new file is in place, and otherwise rolls it back. After an error the journal stays, and
// the next Resolve tries again.
func (j *SwapJournal) End() (replaced bool, err error) {
	defer j.lock.Unlock()
	replaced, err = j.swap.Settle()
	if err != nil {
		return false, err
	}
	if replaced {
		if err := j.renewCompanions(); err != nil {
			return true, err
		}
	}
	return replaced, removeJournal(j.lock.Path())
}

// renewCompanions removes the notes and the ballast of the old file. Its -wal and -shm went before the new file came, so
// any that are there now belong to the new one.
func (j *SwapJournal) renewCompanions() error {
	file := j.swap.File
	for _, name := range Companions(file) {
		if name != file+"-wal" && name != file+"-shm" {
			_ = platform.Remove(name) // most are not there
		}
	}
	if !j.check {
		return nil
	}
	if err := CheckAtStart(file); err != nil {
		return err
	}
	platform.InheritOwner(file+restoredNote, file)
	return nil
}

// removeJournal syncs, because a journal that came back after a power cut would remove the notes of the new file.
func removeJournal(path string) error {
	if err := platform.Remove(path); err != nil {
		return err
	}
	_ = platform.SyncName(strings.TrimSuffix(path, swapSuffix)) // a rollback may have left no file there
	return nil
}

// recoverSwap ends a swap at path whose process was killed, or waits for one that is running.
func recoverSwap(path string) error {
	file := behindLinks(path)
	if sizeOf(file+swapSuffix) == 0 { // nothing is renamed before the journal has its content
		return nil
	}
	lock, err := lockJournal(file, os.O_RDONLY)
	if errors.Is(err, os.ErrNotExist) { // it has ended meanwhile
		return nil
	}
	if err != nil {
		return err
	}
	text, err := os.ReadFile(lock.Path())
	if err != nil {
		return errors.Join(err, lock.Unlock())
	}
	record, isWhole := parseSwapRecord(text)
	if !isWhole { // a torn write, so nothing was renamed yet
		return errors.Join(removeJournal(lock.Path()), lock.Unlock())
	}
	j := SwapJournal{swap: Swap{File: file}, check: record.Check, lock: lock}
	if record.Kept != "" {
		j.swap.Kept = file + record.Kept
	}
	if record.KeptWAL != "" {
		j.swap.KeptWAL = file + record.KeptWAL
	}
	_, err = j.End()
	return err
}

// lockJournal waits for the lock on the journal that lies beside a file.
func lockJournal(file string, flag int) (platform.Lock, error) {
	for deadline := time.Now().Add(swapWait); time.Now().Before(deadline); time.Sleep(10 * time.Millisecond) {
		lock := platform.NewLock(file+swapSuffix, flag|platform.NoFollow)
		free, err := lock.TryLock()
		if err != nil {
			return nil, err
		}
		if !free {
			continue
		}
		locked, err := lock.Stat()
		if err != nil {
			return nil, errors.Join(err, lock.Unlock())
		}
		_, isAtPath := platform.SizeIfSame(lock.Path(), locked.ID) // its last holder may have removed it
		if isAtPath {
			return lock, nil
		}
		_ = lock.Unlock()
	}
	return nil, fmt.Errorf("another restore of %s is running: wait until it has ended", file)
}

// parseSwapRecord reads a journal. Its names are suffixes of the database's own, so one with a separator is not ours.
func parseSwapRecord(text []byte) (record swapRecord, isWhole bool) {
	if err := json.Unmarshal(text, &record); err != nil {
		return record, false
	}
	return record, !strings.ContainsAny(record.Kept+record.KeptWAL, `/\`)
}
