package engine

import (
	"context"
	"runtime"
	"sync/atomic"
	"time"

	"comanda/store/wake"

	"github.com/fsnotify/fsnotify"
)

// The pauses between two polls for commits of other processes, with inotify. A commit becomes visible some time after
// its last write to the -wal: after the sync and an update of shared memory, which cause no event. So the first poll
// comes firstPoll after a write, and the pause then doubles up to lastPoll. A sync that outlasts slowestSync is left to
// the safety look.
const (
	firstPoll   = 10 * time.Millisecond
	lastPoll    = time.Second
	slowestSync = 10 * time.Second
)

// listening is the state of Listen.
type listening struct {
	version int64 // of the last poll; only the writer uses it
	changed chan struct{}
	often   atomic.Int32 // listeners that poll oftenEnough
}

// Jobs returns the runner of the process's background work. It hears of this DB's commits, and during Listen of others'.
func (db *DB) Jobs() *wake.Runner { return db.jobs }

// Listen signals commits of other processes and clients, and wakes the jobs that wait for them, until the file is closed
// or ctx ends. With inotify (Linux) the signal follows the write closely; without, every is the polling interval. The
// signal is a hint, for one listener. It returns ErrClosed or ctx's error.
func (db *DB) Listen(ctx context.Context, every time.Duration) (changed <-chan struct{}, err error) {
	ctx, stop := context.WithCancel(ctx)
	var written <-chan struct{}
	switch { // before the first poll, so that no write comes between
	case db.OnServer():
	case db.opt.WatchWAL != nil:
		written = db.opt.WatchWAL(ctx, db.path+"-wal")
	default:
		written = inotify(ctx, db.path+"-wal")
	}
	if err := db.asWriter(ctx, db.pollOthers); err != nil {
		stop()
		return nil, err
	}
	ended := db.jobs.Listening()
	go func() {
		defer stop()
		defer ended()
		if every <= oftenEnough {
			db.others.often.Add(1)
			defer db.others.often.Add(-1)
		}
		db.keepPolling(ctx, written, every)
	}()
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

// keepPolling polls until ctx ends or the file is closed: after each write that is reported, and
// without reports at every interval.
func (db *DB) keepPolling(ctx context.Context, written <-chan struct{}, every time.Duration) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	go func() {
		select {
		case <-ctx.Done():
		case <-db.closing:
			stop()
		}
	}()
	var wrote time.Time
	db.jobs.Run(ctx, wake.Job{Bell: written, Glance: db.OnServer(), Do: func(ctx context.Context, why wake.Cause) wake.Next {
		if why.Has(wake.Look) && db.OnServer() { // a client's UPDATE leaves no trace there that a poll would find
			db.jobs.OthersChanged()
		}
		if why.Has(wake.Rung | wake.Start) { // a commit may be under way at the start
			wrote = time.Now()
			_ = wake.Sleep(ctx, min(firstPoll, every))
		}
		_ = db.asWriter(ctx, db.pollOthers) // fails only at the end
		switch since := time.Since(wrote); {
		case written == nil:
			return wake.In(every)
		case since < lastPoll:
			return wake.In(since)
		case since < slowestSync:
			return wake.Poll(lastPoll)
		}
		return wake.Asleep()
	}})
}

// pollOthers signals when another process has committed. An error is left to the next poll. Only the writer calls it.
func (db *DB) pollOthers() {
	version, err := db.seam.others()
	if err != nil || version == db.others.version {
		return
	}
	db.others.version = version
	db.jobs.OthersChanged()
	select {
	case db.others.changed <- struct{}{}:
	default: // a signal is pending
	}
}
