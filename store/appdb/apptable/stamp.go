package apptable

import (
	"errors"
	"os"
	"path/filepath"
	"time"

	"comanda/store/platform"
)

// stamp changes with each write to a file, once awaitNextTick has said so. A missing WAL has the zero value.
type stamp struct {
	id      platform.FileID
	size    int64
	written int64 // Unix nanoseconds
}

func (s stamp) exists() bool { return s != stamp{} }

// stampOfFile has the ctime, which no copy can set back.
func stampOfFile(path string) (stamp, error) {
	info, err := statFile(path)
	if err != nil {
		return stamp{}, err
	}
	return stamp{id: info.ID, size: info.Size(), written: info.Changed.UnixNano()}, nil
}

// stampOfWAL has the mtime. Under root, SQLite gives a WAL its owner anew at each open, so every read changes its ctime.
func stampOfWAL(database string) (stamp, error) {
	info, err := platform.Stat(database + "-wal")
	if errors.Is(err, os.ErrNotExist) {
		return stamp{}, nil
	}
	if err != nil {
		return stamp{}, err
	}
	return stamp{id: info.ID, size: info.Size(), written: info.ModTime().UnixNano()}, nil
}

// coarsestTick is above the resolution of a filesystem that stores whole seconds.
const coarsestTick = 2 * time.Second

// awaitNextTick waits until any further write must change the stamp, since one in the same tick of the kernel's clock could keep its
// time. It reports false where that would take long.
func (s stamp) awaitNextTick() (showsWrites bool) {
	written := time.Unix(0, s.written)
	for {
		clock := platform.FileClock()
		isInFuture := written.After(time.Now())
		mayBeInThisSecond := written.Nanosecond() == 0 && clock.Sub(written) < coarsestTick
		if isInFuture || mayBeInThisSecond {
			return false
		}
		if clock.After(written) {
			return true
		}
		time.Sleep(pause / 2)
	}
}

// Stopped is the state of a database with a WAL that no connection has open. Two equal ones have no commit between them.
type Stopped struct{ file, wal stamp }

// Stopped reports false for a database in any other state, and in any doubt.
func (s Source) Stopped() (_ Stopped, isStopped bool) {
	if s.Pool != nil || !platform.HasReliableTimes(s.Path) {
		return Stopped{}, false
	}
	path, err := filepath.EvalSymlinks(s.Path)
	if err != nil {
		return Stopped{}, false
	}
	file, err := stampOfFile(path)
	if err != nil {
		return Stopped{}, false
	}
	wal, err := stampOfWAL(path)
	if err != nil {
		return Stopped{}, false
	}
	// The first look at the locks spares a running application's reads the wait.
	if wal.size == 0 || mayBeHeld(path) {
		return Stopped{}, false
	}
	if !file.awaitNextTick() || !wal.awaitNextTick() {
		return Stopped{}, false
	}
	// A commit shows through the -shm after its last write to the WAL. So the stamps alone say nothing while a connection is open.
	return Stopped{file: file, wal: wal}, !mayBeHeld(path)
}

func mayBeHeld(path string) bool {
	state, err := platform.ProbeDatabase(path)
	return err != nil || state.IsHeld
}
