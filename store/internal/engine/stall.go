package engine

import (
	"context"
	"errors"
	"fmt"
	"time"

	"comanda/store/wake"
)

// WatchReach reads from a server in the background until ctx ends, so that an idle process also notices that it is away.
// A file needs no such reads.
func (db *DB) WatchReach(ctx context.Context, every time.Duration) {
	if !db.OnServer() {
		return
	}
	go db.Jobs().Run(ctx, wake.Job{Do: func(ctx context.Context, _ wake.Cause) wake.Next {
		db.activity.unreached.CompareAndSwap(nil, new(time.Now()))
		err := db.View(ctx, func(*Tx) error { return nil })
		if !errors.Is(err, ErrAway) && !errors.Is(err, ErrTooLong) {
			db.activity.unreached.Store(nil)
		}
		return wake.Poll(every)
	}})
}

// Stall names a wait that has lasted longer than limit; without one the cause is "". wedged says that a restart may help.
// It would not bring a server back, and would forget the acknowledged commits by which a failover's loss is counted.
func (w WriterState) Stall(limit time.Duration) (cause, detail string, wedged bool) {
	switch {
	case w.Unreached > limit:
		return "database away", fmt.Sprintf("the database has been out of reach for %s: check the PostgreSQL server and the network", w.Unreached.Round(time.Second)), false
	case w.For <= limit || w.Away: // WatchReach knows whether it still is
		return "", "", false
	case w.OnServer:
		return map[Doing]string{Locked: "database held", Working: "writer wedged", Syncing: "commit unanswered"}[w.Doing], w.String(), w.Doing == Working
	}
	return map[Doing]string{Locked: "file held", Working: "writer wedged", Syncing: "disk silent"}[w.Doing], w.String(), w.Doing != Locked
}

// Silence says why a read or a write has had no answer for so long.
func (w WriterState) Silence(took time.Duration) string {
	switch {
	case w.Doing != Idle:
		return w.String()
	case w.OnServer:
		return fmt.Sprintf("the database has not answered for %s", took.Round(time.Second))
	}
	return fmt.Sprintf("the disk has not answered for %s", took.Round(time.Second))
}
