package db

import (
	"context"
	"errors"
	"time"

	"comanda/schema/trouble"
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

// TroubleList has the wait that has lasted longer than limit, if there is one. A wait for a server is never Wedged: a restart
// would not bring the server back, and would forget the acknowledged commits by which a failover's loss is counted.
func (w WriterState) TroubleList(limit time.Duration) trouble.List {
	switch {
	case w.loginIsRefused:
		return trouble.List{trouble.New(trouble.DatabaseLogin, "")}
	case w.Unreached > limit:
		return trouble.List{waitOf(trouble.DatabaseAway, w.Unreached)}
	case w.For <= limit || w.Away: // WatchReach knows whether it still is
		return nil
	}
	return w.wait()
}

// wait says what the writer waits for, however briefly. It is empty while the writer is idle.
func (w WriterState) wait() trouble.List {
	var code trouble.Code
	switch {
	case w.Away:
		code = trouble.WriterCutOff
	case w.Doing == Locked && w.OnServer:
		code = trouble.DatabaseHeld
	case w.Doing == Syncing && w.OnServer:
		code = trouble.CommitUnanswered
	case w.Doing == Locked:
		code = trouble.FileLocked
	case w.Doing == Working:
		code = trouble.WriterWedged
	case w.Doing == Syncing:
		code = trouble.WriteUnanswered
	default:
		return nil
	}
	return trouble.List{waitOf(code, w.For)}
}

func waitOf(code trouble.Code, took time.Duration) trouble.Trouble {
	return trouble.New(code, "", "For", took.Round(time.Second))
}

// Stall is TroubleList in words; without a trouble the cause is "". wedged says that a restart may help.
//
// Deprecated: use TroubleList.
func (w WriterState) Stall(limit time.Duration) (cause, detail string, wedged bool) {
	all := w.TroubleList(limit)
	if len(all) == 0 {
		return "", "", false
	}
	return all[0].Cause(), all[0].String(), all[0].Level == trouble.Wedged
}

// Unanswered says why a read or a write has had no answer for so long.
func (w WriterState) Unanswered(took time.Duration) trouble.List {
	switch {
	case w.Doing != Idle:
		return w.wait()
	case w.OnServer:
		return trouble.List{waitOf(trouble.DatabaseSilent, took)}
	}
	return trouble.List{waitOf(trouble.DiskSilent, took)}
}

// TimedOut says why a read or a write gave up after so long. Since it came back, the disk under an idle writer is not silent.
func (w WriterState) TimedOut(within time.Duration) trouble.List {
	if w.Doing == Idle && !w.OnServer {
		return trouble.List{trouble.New(trouble.FileBusy, "", "For", within)}
	}
	return w.Unanswered(within)
}

// Silence is the sentence of Unanswered.
//
// Deprecated: use Unanswered.
func (w WriterState) Silence(took time.Duration) string { return w.Unanswered(took).String() }
