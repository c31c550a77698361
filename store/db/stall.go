package db

import (
	"context"
	"errors"
	"time"

	"comanda/schema/health"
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

// Problems has the wait that has lasted longer than limit, if there is one. A wait for a server is never Wedged: a restart
// would not bring the server back, and would forget the acknowledged commits by which a failover's loss is counted.
func (w WriterState) Problems(limit time.Duration) health.List {
	switch {
	case w.loginIsRefused:
		return health.List{health.New(health.DatabaseLogin, "")}
	case w.Unreached > limit:
		return health.List{waitOf(health.DatabaseAway, w.Unreached)}
	case w.For <= limit || w.Away: // WatchReach knows whether it still is
		return nil
	}
	return w.wait()
}

// wait says what the writer waits for, however briefly. It is empty while the writer is idle.
func (w WriterState) wait() health.List {
	var code health.Code
	switch {
	case w.Away:
		code = health.WriterCutOff
	case w.Doing == Locked && w.OnServer:
		code = health.DatabaseHeld
	case w.Doing == Syncing && w.OnServer:
		code = health.CommitUnanswered
	case w.Doing == Locked:
		code = health.FileLocked
	case w.Doing == Working:
		code = health.WriterWedged
	case w.Doing == Syncing:
		code = health.WriteUnanswered
	default:
		return nil
	}
	return health.List{waitOf(code, w.For)}
}

func waitOf(code health.Code, took time.Duration) health.Problem {
	return health.New(code, "", "For", took.Round(time.Second))
}

// Unanswered says why a read or a write has had no answer for so long.
func (w WriterState) Unanswered(took time.Duration) health.List {
	switch {
	case w.Doing != Idle:
		return w.wait()
	case w.OnServer:
		return health.List{waitOf(health.DatabaseSilent, took)}
	}
	return health.List{waitOf(health.DiskSilent, took)}
}

// TimedOut says why a read or a write gave up after so long. Since it came back, the disk under an idle writer is not silent.
func (w WriterState) TimedOut(within time.Duration) health.List {
	if w.Doing == Idle && !w.OnServer {
		return health.List{health.New(health.FileBusy, "", "For", within)}
	}
	return w.Unanswered(within)
}
