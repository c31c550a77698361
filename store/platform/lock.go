package platform

// Lock is an advisory lock on a file, which the system releases when its process dies. On every system the file can be
// read, written and removed while it is locked. A Lock is for one goroutine at a time.
type Lock interface {
	Path() string
	// TryLock takes the lock for this Lock alone, and reports false if another one has or shares it.
	TryLock() (bool, error)
	// TryRLock shares the lock, and reports false if another Lock has it alone.
	TryRLock() (bool, error)
	// Unlock releases the lock and closes the file. It does nothing if the lock is not held.
	Unlock() error
	// Stat describes the locked file, which may no longer be the one at Path.
	Stat() (*FileInfo, error)
}

// NewLock returns a lock that is not taken yet. flag is os.O_RDONLY or os.O_RDWR, with os.O_CREATE if a missing file is to
// be made, as a private one.
func NewLock(path string, flag int) Lock { return newLock(path, flag) }

// InUse reports whether a program has a database or its -shm open, with that program's process id if the system tells it.
// This process must have closed the file.
func InUse(path string) (pid int, inUse bool) { return userOf(path) }
