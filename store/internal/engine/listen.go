package engine

import (
	"context"
	"database/sql"
	"runtime"
	"time"

	"github.com/fsnotify/fsnotify"
)

// The pauses between two polls for commits of other processes, with inotify. A commit becomes visible some time after
// its last write to the -wal: after the sync and an update of shared memory, which cause no event. So the first poll
// comes firstPoll after a write, and the pause then doubles up to lastPoll.
const (
	firstPoll = 10 * time.Millisecond
	lastPoll  = time.Second // polls never stop: FUSE, for one, does not report every write
)

// listening is the state of Listen.
type listening struct {
	poll    chan struct{} // asks the writer to poll
	version int64         // of the last poll; only the writer uses it
	changed chan struct{}
}

// Listen signals commits of other processes and clients until the file is closed or ctx ends. With inotify (Linux) the
// signal follows the write closely; without, every is the polling interval. The signal is a hint, for one listener. It
// returns ErrClosed or ctx's error.
func (db *DB) Listen(ctx context.Context, every time.Duration) (changed <-chan struct{}, err error) {
	err = db.run(ctx, &errand{done: make(chan error, 1), fn: func(context.Context, *sql.Conn) error {
		db.pollOthers()
		return nil
	}})
	if err != nil {
		return nil, err
	}
	w := db.watchWAL()
	if w != nil {
		every = max(every, lastPoll)
	}
	go db.keepPolling(ctx, w, every)
	return db.others.changed, nil
}

// watchWAL watches the -wal for writes, or returns nil. Only inotify will do: kqueue opens the file, and Windows
// reports only when it is closed.
func (db *DB) watchWAL() *fsnotify.Watcher {
	if runtime.GOOS != "linux" || db.OnServer() {
		return nil
	}
	w, err := fsnotify.NewWatcher()
	if err != nil {
		return nil // the user's limit of inotify instances is reached
	}
	if err := w.Add(db.path + "-wal"); err != nil {
		_ = w.Close()
		return nil
	}
	return w
}

// keepPolling asks the writer to poll after every pause. A write by any process shortens the next pause. No further
// event is read until that poll, so the kernel merges them into one.
func (db *DB) keepPolling(ctx context.Context, w *fsnotify.Watcher, longest time.Duration) {
	var events <-chan fsnotify.Event
	var lost <-chan error // the kernel's event queue overflowed
	if w != nil {
		defer func() { _ = w.Close() }()
		events, lost = w.Events, w.Errors
	}
	first, heard := min(firstPoll, longest), events
	for pause := longest; ; {
		select {
		case <-ctx.Done():
			return
		case <-db.closing:
			return
		case <-heard:
			pause, heard = first, nil
			continue
		case <-lost:
			pause = first
			continue
		case <-time.After(pause):
		}
		select {
		case <-ctx.Done():
			return
		case <-db.closing:
			return
		case db.others.poll <- struct{}{}:
		}
		pause, heard = min(2*pause, longest), events
	}
}

// pollOthers signals when another process has committed. An error is left to the next poll. Only the writer calls it.
func (db *DB) pollOthers() {
	version, err := db.seam.others()
	if err != nil || version == db.others.version {
		return
	}
	db.others.version = version
	select {
	case db.others.changed <- struct{}{}:
	default: // a signal is pending
	}
}
