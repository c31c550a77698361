package db

import (
	"context"
	"fmt"
	"os"

	"comanda/store/platform"
)

// InUseError is the ErrRefused for a file that a program has open.
type InUseError struct {
	File    string
	Program string // "" if the system does not tell
	PID     int    // 0 if it does not tell, as of a process in another container
}

func (e *InUseError) Error() string {
	holder := "another program, such as Litestream or a second comanda"
	switch {
	case e.Program != "":
		holder = fmt.Sprintf("%s (process %d)", e.Program, e.PID)
	case e.PID != 0:
		holder = fmt.Sprintf("process %d", e.PID)
	}
	return fmt.Sprintf("%s is in use by %s: stop that program, and try again; nothing was touched", e.File, holder)
}

// Is makes it an ErrRefused.
func (e *InUseError) Is(target error) bool { return target == ErrRefused }

// CheckUnused returns an *InUseError if a program has the file at path open. It writes no -wal back, and the file may be
// damaged or gone. This process must have closed the file.
func CheckUnused(ctx context.Context, path string) error {
	for _, name := range []string{path, path + "-shm"} { // the lock on a removed file can't be asked for, but that on its -shm can
		pid, locked := platform.InUse(name)
		if locked {
			return &InUseError{File: path, Program: platform.ProgramOf(pid), PID: pid}
		}
	}
	if !hasWAL(path) && refusesSoleUse(ctx, path) {
		return &InUseError{File: path}
	}
	return nil
}

// hasWAL reports whether commits lie beside the file at path.
func hasWAL(path string) bool {
	wal, err := os.Stat(path + "-wal")
	return err == nil && wal.Size() > 0
}
