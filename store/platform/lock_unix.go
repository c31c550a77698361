//go:build unix

package platform

import (
	"errors"
	"os"
	"syscall"

	"github.com/gofrs/flock"
)

type unixLock struct{ *flock.Flock }

func newLock(path string, flag int) Lock {
	return unixLock{flock.New(path, flock.SetFlag(flag), flock.SetPermissions(0o600))}
}

func (l unixLock) Stat() (*FileInfo, error) { return extended(l.Flock.Stat()) }

// userOf finds a process that has a lock on the file, as SQLite has for as long as a file in WAL mode is open.
func userOf(path string) (pid int, inUse bool) {
	fd, err := syscall.Open(path, syscall.O_RDONLY|syscall.O_CLOEXEC|syscall.O_NONBLOCK, 0)
	if err != nil {
		return 0, false
	}
	lock := syscall.Flock_t{Type: syscall.F_WRLCK}
	err = syscall.FcntlFlock(uintptr(fd), getLock, &lock)
	if errors.Is(err, syscall.EINVAL) { // an older kernel
		err = syscall.FcntlFlock(uintptr(fd), syscall.F_GETLK, &lock)
	}
	inUse = err == nil && lock.Type != syscall.F_UNLCK
	pid = max(0, int(lock.Pid))
	if pid != os.Getpid() { // closing any descriptor of a file would drop this process's locks on it
		_ = syscall.Close(fd)
	}
	return pid, inUse
}
