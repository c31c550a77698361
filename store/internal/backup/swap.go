package backup

import (
	"errors"
	"fmt"
	"os"

	"comanda/store/internal/engine"
)

// Swap is the names that the next Restore to a path will use. A caller that changes more than the database saves it first,
// and can then tell after a kill how far the restore came.
type Swap struct {
	File string
	Kept string // the name that the old file gets; "" if there is none
}

// SwapAt plans a restore to path.
func SwapAt(path string) (s Swap, err error) {
	if s.File, err = engine.Resolve(path, false); err == nil && sizeOf(s.File) > 0 {
		s.Kept = keptName(s.File)
	}
	return s, err
}

func keptName(path string) string {
	for n := 1; ; n++ {
		if name := fmt.Sprint(path, beforeRestore, n); sizeOf(name) == 0 {
			return name
		}
	}
}

// Settle reports whether the restored file is in place. If it is not, the old file has its one name again.
func (s Swap) Settle() (restored bool, err error) {
	if s.Kept == "" {
		return sizeOf(s.File) > 0, nil
	}
	kept, err := os.Stat(s.Kept)
	if errors.Is(err, os.ErrNotExist) {
		return false, nil
	} else if err != nil {
		return false, err
	}
	switch file, err := os.Stat(s.File); {
	case errors.Is(err, os.ErrNotExist):
		return false, renameSynced(s.Kept, s.File)
	case err != nil:
		return false, err
	case os.SameFile(file, kept):
		return false, os.Remove(s.Kept)
	}
	return true, nil
}

// Undo removes a restored file that has taken no order yet, and puts the old one back.
func (s Swap) Undo() error {
	if served(s.File) {
		return engine.Refuse("%s is in use by a running process, so the restore stays", s.File)
	}
	for _, name := range engine.Companions(s.File) {
		if err := os.Remove(name); err != nil && !errors.Is(err, os.ErrNotExist) {
			return err
		}
	}
	if s.Kept == "" {
		return os.Remove(s.File)
	}
	return renameSynced(s.Kept, s.File)
}
