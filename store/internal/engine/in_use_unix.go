//go:build unix

package engine

import (
	"os"
	"runtime"
	"syscall"
)

// linuxGetLock is F_OFD_GETLK, which unlike F_GETLK also sees the locks of this process.
const linuxGetLock = 36

// lockOn finds a process that has a lock on a file, as SQLite has for as long as a file in WAL mode is open.
func lockOn(path string) (pid int, locked bool) {
	fd, err := syscall.Open(path, syscall.O_RDONLY|syscall.O_CLOEXEC|syscall.O_NONBLOCK, 0)
	if err != nil {
		return 0, false
	}
	ask := syscall.F_GETLK
	if runtime.GOOS == "linux" {
		ask = linuxGetLock
	}
	lock := syscall.Flock_t{Type: syscall.F_WRLCK}
	err = syscall.FcntlFlock(uintptr(fd), ask, &lock)
	locked = err == nil && lock.Type != syscall.F_UNLCK
	pid = max(0, int(lock.Pid))
	if pid != os.Getpid() { // closing any descriptor of a file would drop this process's locks on it
		_ = syscall.Close(fd)
	}
	return pid, locked
}
