package platform

import (
	"errors"
	"io/fs"
	"os"

	"golang.org/x/sys/windows"
)

// lockedByte is the offset of the byte that a Lock takes. Locks are mandatory here: no other handle can read or write a
// locked byte, not even one of the same process. So it lies far beyond the end of any lock file, which LockFileEx allows.
const lockedByte = 1 << 30

// windowsLock takes the place of package flock, which locks the first byte and keeps the file from being removed.
type windowsLock struct {
	path   string
	create bool
	file   *os.File // nil unless the lock is held
}

func newLock(path string, flag int) Lock {
	return &windowsLock{path: path, create: flag&os.O_CREATE != 0}
}

func (l *windowsLock) Path() string             { return l.path }
func (l *windowsLock) TryLock() (bool, error)   { return l.try(windows.LOCKFILE_EXCLUSIVE_LOCK) }
func (l *windowsLock) TryRLock() (bool, error)  { return l.try(0) }
func (l *windowsLock) Stat() (*FileInfo, error) { return fstat(l.file) }

func (l *windowsLock) try(kind uint32) (bool, error) {
	f, err := l.open()
	if err != nil {
		return false, err
	}
	err = windows.LockFileEx(windows.Handle(f.Fd()), kind|windows.LOCKFILE_FAIL_IMMEDIATELY, 0, 1, 0, &windows.Overlapped{Offset: lockedByte})
	if errors.Is(err, windows.ERROR_LOCK_VIOLATION) {
		return false, f.Close()
	}
	if err != nil {
		return false, errors.Join(&fs.PathError{Op: "lock", Path: l.path, Err: err}, f.Close())
	}
	l.file = f
	return true, nil
}

func (l *windowsLock) open() (f *os.File, err error) {
	how := opening{access: windows.GENERIC_READ, share: shareAll, disposition: windows.OPEN_EXISTING}
	if l.create {
		how.disposition = windows.OPEN_ALWAYS
		how.security, err = privateAttributes(l.path)
		if err != nil {
			return nil, err
		}
	}
	err = whileHeld(isSharingViolation, func() error {
		f, err = how.open(l.path)
		return err
	})
	return f, err
}

func (l *windowsLock) Unlock() error {
	f := l.file
	if f == nil {
		return nil
	}
	l.file = nil
	// Closing alone would release the lock only when the system finds the time.
	err := windows.UnlockFileEx(windows.Handle(f.Fd()), 0, 1, 0, &windows.Overlapped{Offset: lockedByte})
	return errors.Join(err, f.Close())
}

// userOf opens the file as a rename would, and admits no writer. That fails beside any handle of SQLite. Windows does not
// say whose handle it is.
func userOf(path string) (pid int, inUse bool) {
	how := opening{access: windows.DELETE, share: windows.FILE_SHARE_READ | windows.FILE_SHARE_DELETE, disposition: windows.OPEN_EXISTING}
	err := whileHeld(isSharingViolation, func() error {
		f, err := how.open(path)
		if err != nil {
			return err
		}
		return f.Close()
	})
	return 0, isSharingViolation(err)
}
