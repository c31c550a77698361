package engine

import (
	"context"
	"time"

	"comanda/store/wake"
)

// The pauses between two polls of a file whose -wal is watched. A commit becomes visible some time after its last write
// to the -wal: after the sync and an update of shared memory, which cause no event. So the first poll comes firstPoll
// after a write, and the pause then doubles up to lastPoll. A sync that outlasts slowestSync is left to the safety look.
//
// A poll takes the writer's turn, and one that finds a commit wakes many jobs. So after any process's commit, the next
// ones are gathered for gatherFor: a busy file is polled a hundred times a second.
const (
	firstPoll   = time.Millisecond
	gatherFor   = 10 * time.Millisecond
	lastPoll    = time.Second
	slowestSync = 10 * time.Second
)

// followWAL polls after each write that is reported, until ctx ends.
func (db *DB) followWAL(ctx context.Context, written <-chan struct{}) {
	var wrote, awaited time.Time // the last report of a write, and the first of those whose commit has not been seen
	db.jobs.Run(ctx, wake.Job{Bell: written, Do: func(ctx context.Context, why wake.Cause) wake.Next {
		if why.Has(wake.Rung | wake.Start) { // a commit may be under way at the start
			goesOn := time.Since(wrote) < 2*gatherFor && db.lastCommit().Before(awaited)
			wrote = time.Now()
			if !goesOn {
				awaited = wrote
			}
			forLongWrite := min(time.Since(awaited), gatherFor) // a large transaction writes long before it commits
			forRush := gatherFor - time.Since(db.lastCommit())
			_ = wake.Sleep(ctx, max(firstPoll, forLongWrite, forRush))
			select {
			case <-written: // this poll and the next ones serve those writes too
			default:
			}
		}
		_ = db.asWriter(ctx, db.pollOthers) // fails only at the end
		since := time.Since(wrote)
		if !db.lastCommit().Before(wrote) { // it is probably the one that was awaited
			since = max(since, gatherFor)
		}
		switch {
		case since < lastPoll:
			return wake.In(since)
		case since < slowestSync:
			return wake.Poll(lastPoll)
		}
		return wake.Asleep()
	}})
}

// sawCommit follows each commit of this process, and each poll that has found another's.
func (db *DB) sawCommit() { db.others.lastCommit.Store(int64(time.Since(db.activity.born))) }

func (db *DB) lastCommit() time.Time {
	return db.activity.born.Add(time.Duration(db.others.lastCommit.Load()))
}
