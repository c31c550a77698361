package db

import (
	"errors"
	"os"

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
