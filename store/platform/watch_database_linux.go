package platform

import (
	"context"
	"encoding/binary"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"
)

// WatchDatabase calls ring after writes to another program's SQLite file or to its WAL, and when the file is replaced, until ctx
// ends. It opens neither, and reports whether it can watch them.
//
// A reader also creates the WAL and deletes it, and leaves it empty. That does not ring, or each read would cause the next.
func WatchDatabase(ctx context.Context, path string, ring func()) bool {
	path, err := filepath.EvalSymlinks(path)
	if err != nil {
		return false
	}
	fd, err := unix.InotifyInit1(unix.IN_NONBLOCK | unix.IN_CLOEXEC)
	if err != nil {
		return false
	}
	w := &databaseWatch{events: os.NewFile(uintptr(fd), "inotify"), path: path}
	// Writes to the directory's other files are left out, since one of them may be comanda's own.
	_, err = unix.InotifyAddWatch(fd, filepath.Dir(path), unix.IN_CREATE|unix.IN_MOVED_TO)
	if err != nil {
		_ = w.events.Close()
		return false
	}
	w.watchFiles()
	context.AfterFunc(ctx, func() { _ = w.events.Close() })
	go w.run(ring)
	return true
}

type databaseWatch struct {
	events *os.File
	path   string
}

// watchFiles follows the files that have the two names now. A missing one is left to the directory's watch.
func (w *databaseWatch) watchFiles() {
	raw, err := w.events.SyscallConn()
	if err != nil {
		return
	}
	_ = raw.Control(func(fd uintptr) { // it fails once the watch has ended
		_, _ = unix.InotifyAddWatch(int(fd), w.path, unix.IN_MODIFY)
		_, _ = unix.InotifyAddWatch(int(fd), w.path+"-wal", unix.IN_MODIFY)
	})
}

func (w *databaseWatch) run(ring func()) {
	buffer := make([]byte, 4096)
	for {
		n, err := w.events.Read(buffer)
		if err != nil { // it is closed
			return
		}
		if w.handle(buffer[:n]) {
			ring()
			time.Sleep(time.Millisecond) // the kernel merges the further writes of a commit meanwhile
		}
	}
}

// handle reports whether some events may stand for a commit.
func (w *databaseWatch) handle(events []byte) (mayBeCommit bool) {
	name := filepath.Base(w.path)
	for len(events) >= unix.SizeofInotifyEvent {
		mask := binary.NativeEndian.Uint32(events[4:])
		end := unix.SizeofInotifyEvent + int(binary.NativeEndian.Uint32(events[12:]))
		created := unix.ByteSliceToString(events[unix.SizeofInotifyEvent:end])
		events = events[end:]
		switch {
		case mask&unix.IN_MODIFY != 0:
			mayBeCommit = true
		case created == name, mask&unix.IN_Q_OVERFLOW != 0:
			w.watchFiles()
			mayBeCommit = true
		case created == name+"-wal":
			w.watchFiles()
			wal, err := os.Stat(w.path + "-wal")
			if err != nil { // a reader has deleted it again
				continue
			}
			if wal.Size() > 0 { // it was written before its watch began
				mayBeCommit = true
			}
		}
	}
	return mayBeCommit
}
