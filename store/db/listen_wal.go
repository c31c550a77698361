package db

import (
	"context"
	"time"

	"comanda/store/platform"
	"comanda/store/wake"
)

// The pauses between two polls of a file whose -wal is watched. A commit becomes visible some time after its last write
// to the -wal: after the sync and an update of shared memory, which cause no event. So the first poll comes firstPoll
// after a write, and the pause then doubles up to lastPoll. A sync that outlasts slowestSync is left to the safety look.
//
// A poll takes the writer's turn, and one that finds a commit wakes many jobs. So after any process's commit, the next
// ones are gathered for as long as their rush has lasted, up to gatherFor: a busy file is polled a hundred times a second.
// An application that has just committed may be waiting to commit again, so polls come sooner while they find its commits one by one.
//
// Go's timers can't wait for less than a millisecond in an idle process, and a quick disk syncs sooner. So on a quiet file up to
// quickPolls come first, with quickPause before each.
const (
	quickPause  = 200 * time.Microsecond
	quickPolls  = 4
	firstPoll   = time.Millisecond
	gatherFor   = 10 * time.Millisecond
	lastPoll    = time.Second
	slowestSync = 10 * time.Second
)

// followWAL polls after each write that is reported, until ctx ends.
func (db *DB) followWAL(ctx context.Context, written <-chan struct{}) {
	var wrote, awaited time.Time // the last report of a write, and the first of those whose commit has not been seen
	var finds recentFinds
	db.jobs.Run(ctx, wake.Job{Bell: written, Do: func(ctx context.Context, why wake.Cause) wake.Next {
		if why.Has(wake.Rung | wake.Start) { // a commit may be under way at the start
			goesOn := time.Since(wrote) < 2*gatherFor && db.lastCommit().Before(awaited)
			wrote = time.Now()
			if !goesOn {
				awaited = wrote
			}
			forLongWrite := min(time.Since(awaited), gatherFor) // a large transaction writes long before it commits
			forRush := min(db.rushLength(), finds.longestPause()) - time.Since(db.lastCommit())
			pause := max(forLongWrite, forRush)
			if pause >= quickPause || !db.pollQuickly(ctx, wrote) {
				_ = wake.Sleep(ctx, max(firstPoll, pause)-time.Since(wrote))
			}
			select {
			case <-written: // this poll and the next ones serve those writes too
			default:
			}
		}
		_ = db.asWriter(ctx, func() { // fails only at the end
			db.pollOthers()
			finds.note(db.others.version)
		})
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

// recentFinds is what the last polls have found of other processes' commits.
type recentFinds struct {
	version int64
	last    time.Time
	inARow  int
}

func (f *recentFinds) note(version int64) {
	if version == f.version {
		f.inARow = 0
		return
	}
	f.version, f.last, f.inARow = version, time.Now(), min(f.inARow+1, 4)
}

// longestPause grows while each poll finds a commit, and again once none does any more.
func (f *recentFinds) longestPause() time.Duration {
	return min(gatherFor, max(firstPoll<<f.inARow, time.Since(f.last)/4))
}

// pollQuickly reports whether it has seen a commit since a write. A test that reports the writes itself may have a virtual clock.
func (db *DB) pollQuickly(ctx context.Context, wrote time.Time) (isSeen bool) {
	if db.opt.WatchWAL != nil {
		return false
	}
	for range quickPolls {
		platform.SleepBriefly(quickPause)
		_ = db.asWriter(ctx, db.pollOthers) // fails only at the end
		if db.lastCommit().After(wrote) {
			return true
		}
	}
	return false
}

// sawCommit follows each commit of this process, and each poll that has found another's. Only the writer calls it.
func (db *DB) sawCommit() {
	now := int64(time.Since(db.activity.born))
	gap := time.Duration(now - db.others.lastCommit.Swap(now))
	if gap > 2*gatherFor { // the polls of a rush are gatherFor apart themselves
		db.others.rushBegan.Store(now)
	}
}

// rushLength is for how long commits had followed each other closely, as of the last one.
func (db *DB) rushLength() time.Duration {
	return time.Duration(db.others.lastCommit.Load() - db.others.rushBegan.Load())
}

func (db *DB) lastCommit() time.Time {
	return db.activity.born.Add(time.Duration(db.others.lastCommit.Load()))
}
