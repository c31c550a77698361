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
	var written <-chan struct{}
	ctx, stop := context.WithCancel(ctx)
	if !db.OnServer() {
		written = db.opt.WatchWAL(ctx, db.path+"-wal")
	}
	if written != nil {
		every = max(every, lastPoll, db.opt.Idle)
	}
	go func() { defer stop(); db.keepPolling(ctx, written, every) }()
	return db.others.changed, nil
}

// inotify is the usual Options.WatchWAL. No other watch will do: kqueue opens the file, and Windows reports only when
// it is closed.
func inotify(ctx context.Context, path string) <-chan struct{} {
	if runtime.GOOS != "linux" {
		return nil
	}
	w, err := fsnotify.NewWatcher()
	if err != nil {
		return nil // the user's limit of inotify instances is reached
	}
	if err := w.Add(path); err != nil {
		_ = w.Close()
		return nil
	}
	written := make(chan struct{})
	go func() {
		defer func() { _ = w.Close() }()
		for ctx.Err() == nil {
			select {
			case <-ctx.Done():
			case <-w.Events:
			case <-w.Errors: // the kernel's queue overflowed
			}
			select { // no event is read meanwhile, so the kernel merges them into one
			case <-ctx.Done():
			case written <- struct{}{}:
			}
		}
	}()
	return written
}

// keepPolling asks the writer to poll after every pause. A write by any process shortens the next pause.
func (db *DB) keepPolling(ctx context.Context, events <-chan struct{}, longest time.Duration) {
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
		case <-time.After(pause):
		}
		select {
		case <-ctx.Done():
			return
		case <-db.closing:
			return
		case db.others.poll <- struct{}{}:
		}
		if pause, heard = min(2*pause, longest), events; pause > lastPoll {
			pause = longest
		}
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
