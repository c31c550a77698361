package platform

import (
	"context"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// WatchWrites signals the writes of any process to a file until ctx ends, and returns nil if it can't.
//
// A commit is many writes. Package fsnotify would hand several of them on long
// after the first, and each would look like the beginning of another commit.
func WatchWrites(ctx context.Context, path string) <-chan struct{} {
	fd, err := unix.InotifyInit1(unix.IN_NONBLOCK | unix.IN_CLOEXEC)
	if err != nil {
		return nil // the user's limit of inotify instances is reached
	}
	events := os.NewFile(uintptr(fd), "inotify")
	if _, err := unix.InotifyAddWatch(fd, path, unix.IN_MODIFY); err != nil {
		_ = events.Close()
		return nil
	}
	raw, err := events.SyscallConn()
	if err != nil {
		_ = events.Close()
		return nil
	}
	context.AfterFunc(ctx, func() { _ = events.Close() })
	written := make(chan struct{})
	go func() {
		buffer := make([]byte, 4096)
		for {
			if _, err := events.Read(buffer); err != nil { // it is closed
				return
			}
			select { // no event is read meanwhile, so the kernel merges them into one and wakes no thread
			case <-ctx.Done():
				return
			case written <- struct{}{}:
			}
			// The signal stands for that event too. This read does not wait, and fails if there is none.
			_ = raw.Control(func(fd uintptr) { _, _ = unix.Read(int(fd), buffer) })
		}
	}()
	return written
}

// SleepBriefly blocks its thread for a time that is too short for Go's timers. A signal may end it early.
func SleepBriefly(d time.Duration) {
	length := unix.NsecToTimespec(d.Nanoseconds())
	_ = unix.Nanosleep(&length, nil)
}
