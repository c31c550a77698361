package db

import (
	"context"
	"sync/atomic"
	"time"

	"comanda/store/db/postgres"
	"comanda/store/platform"
	"comanda/store/wake"
)

// listening is the state of Listen.
type listening struct {
	version int64 // of the last poll; only the writer uses it
	changed chan struct{}
	often   atomic.Int32 // listeners that poll oftenEnough, or hear of arrivals by a bell
	steady  atomic.Int32 // listeners that poll a server at least once a heartbeat

	sequence int64     // a server's last sequence number, as of the last poll; only the writer uses it
	workedAt time.Time // when a poll last found that changed; likewise

	lastCommit atomic.Int64  // the DB's age at its own last commit, or when a poll last found another's
	rushBegan  atomic.Int64  // likewise, at the first commit after a quiet time
	unheard    chan struct{} // a poll has admitted tickets that a server's bell did not announce

	onArrival atomic.Pointer[func(effectType string) bool]
}

// Jobs returns the runner of the process's background work. It hears of this DB's commits, and during Listen of others'.
func (db *DB) Jobs() *wake.Runner { return db.jobs }

// Listen signals commits of other processes and clients, and wakes the jobs that wait for them, until the file is closed
// or ctx ends. With inotify (Linux) the signal follows the write closely; without, every is the polling interval. It is
// that on a server too, but if it is 100 ms or less, new work is also heard of by a notification. While those arrive, an
// idle server is polled once a second. The signal is a hint, for one listener.
// It returns ErrClosed or ctx's error.
func (db *DB) Listen(ctx context.Context, every time.Duration) (changed <-chan struct{}, err error) {
	ctx, stop := db.untilClosed(ctx)
	var written <-chan struct{}
	switch { // before the first poll, so that no write comes between
	case db.OnServer():
	case db.opt.WatchWAL != nil:
		written = db.opt.WatchWAL(ctx, db.path+"-wal")
	default:
		written = platform.WatchWrites(ctx, db.path+"-wal")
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
		if max(every, idlePoll) <= db.opt.Heartbeat {
			db.others.steady.Add(1)
			defer db.others.steady.Add(-1)
		}
		if written != nil {
			db.followWAL(ctx, written)
		} else {
			db.keepPolling(ctx, db.followBell(ctx, every), every)
		}
	}()
	return db.others.changed, nil
}

// OnArrival has Listen offer fn the type of each ticket that PostgreSQL announces. fn must not block. It returns true if it will
// make a plain claim, and the poll that would admit the ticket then comes some milliseconds later. nil ends that.
func (db *DB) OnArrival(fn func(effectType string) (willClaim bool)) { db.others.onArrival.Store(&fn) }

func (db *DB) offerArrival(effectType string) (willClaim bool) {
	fn := db.others.onArrival.Load()
	return fn != nil && *fn != nil && (*fn)(effectType)
}

// untilClosed returns a context that also ends when the DB is closed.
func (db *DB) untilClosed(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, stop := context.WithCancel(ctx)
	go func() {
		select {
		case <-ctx.Done():
		case <-db.closing:
			stop()
		}
	}()
	return ctx, stop
}

// idlePoll is the pause between two polls of a server that has no work, and would notify this process of any.
const idlePoll = time.Second

// serverBell is what a server's notifications tell the poll.
type serverBell struct {
	rung    chan struct{} // asks for a poll
	working atomic.Bool   // notifications are known to arrive
}

// followBell listens for a server's notifications until ctx ends. That takes a connection, so a listener goes without it
// that is in no hurry, or whose command only inspects the database. Its bell never rings.
func (db *DB) followBell(ctx context.Context, every time.Duration) *serverBell {
	bell := &serverBell{rung: make(chan struct{}, 1)}
	inHurry := every <= oftenEnough && !db.opt.MustExist
	if !db.OnServer() || !inHurry || db.opt.WatchWAL != nil {
		return bell
	}
	go db.server.FollowBell(ctx, postgres.Listener{
		Poll:        func() { offer(bell.rung) },
		Offer:       db.offerArrival,
		Unheard:     db.others.unheard,
		LongestRest: every,
		Working:     &bell.working,
	})
	return bell
}

// keepPolling polls at every interval and whenever the bell rings, until ctx ends or the file is closed.
func (db *DB) keepPolling(ctx context.Context, bell *serverBell, every time.Duration) {
	ctx, stop := db.untilClosed(ctx)
	defer stop()
	db.jobs.Run(ctx, wake.Job{Bell: bell.rung, AtClockChecks: db.OnServer(), Do: func(ctx context.Context, cause wake.Cause) wake.Next {
		found := db.poll(ctx, cause)
		if found.admitted.Full() { // a backlog gets half of the write lock's time, and claims and orders the rest
			return wake.In(min(found.admitted.Took, every))
		}
		if found.isIdle && bell.working.Load() {
			return wake.In(max(every, idlePoll))
		}
		return wake.In(every)
	}})
}

// watchServer polls once a heartbeat unless a listener does, until the DB is closed. So an idle process without a relay
// also finds the commits that a failover has lost.
func (db *DB) watchServer() {
	ctx, stop := db.untilClosed(context.Background())
	defer stop()
	// Tests stretch the heartbeat in order to pass months of virtual time without a round trip at every check of the clocks.
	pollsAtClockChecks := db.opt.Heartbeat <= wake.ClockCheckEvery
	db.jobs.Run(ctx, wake.Job{AtClockChecks: pollsAtClockChecks, Do: func(ctx context.Context, cause wake.Cause) wake.Next {
		if db.others.steady.Load() > 0 {
			return wake.In(db.opt.Heartbeat)
		}
		if admitted := db.poll(ctx, cause).admitted; admitted.Full() {
			return wake.In(min(admitted.Took, db.opt.Heartbeat))
		}
		return wake.In(db.opt.Heartbeat)
	}})
}

// pollResult is what a poll has found on a server. For a file it is zero.
type pollResult struct {
	admitted postgres.Admission
	isIdle   bool // no process has done any work for postgres.IdleAfter
}

// poll takes the writer's turn for one poll.
func (db *DB) poll(ctx context.Context, cause wake.Cause) (found pollResult) {
	if cause.Has(wake.Look) && db.OnServer() { // a client's UPDATE leaves no trace there that a poll would find
		db.jobs.OthersChanged()
	}
	_ = db.asWriter(ctx, func() { // fails only at the end
		db.pollOthers()
		if !db.OnServer() {
			return
		}
		writer := db.server.Writer
		if writer.Sequence != db.others.sequence || writer.Admitted.Tickets > 0 {
			db.others.sequence = writer.Sequence
			db.others.workedAt = time.Now()
		}
		found.admitted = writer.Admitted
		found.isIdle = time.Since(db.others.workedAt) >= postgres.IdleAfter
	})
	if found.admitted.Tickets > 0 && !cause.Has(wake.Rung) {
		offer(db.others.unheard)
	}
	return found
}

// pollOthers signals when another process has committed. An error is left to the next poll. Only the writer calls it.
func (db *DB) pollOthers() {
	version, err := db.seam.others()
	if err != nil || version == db.others.version {
		return
	}
	db.others.version = version
	db.sawCommit()
	db.tellOfOthers()
}

func (db *DB) tellOfOthers() {
	db.jobs.OthersChanged()
	offer(db.others.changed)
}

// offer gives a signal, unless one is pending.
func offer(signals chan<- struct{}) {
	select {
	case signals <- struct{}{}:
	default:
	}
}

// oftenEnough is the longest pause between two polls that spares a claim its own look for arrivals.
const oftenEnough = 100 * time.Millisecond

// AdmitArrivals has a server admit the tickets that other clients have committed, unless Listen sees to that.
func AdmitArrivals(ctx context.Context, db *DB) {
	if db.OnServer() && db.others.often.Load() == 0 {
		Poll(ctx, db)
	}
}

// Poll looks for the commits of other processes now, and on a server admits their tickets.
func Poll(ctx context.Context, db *DB) {
	_ = db.asWriter(ctx, db.pollOthers) // the caller's write meets the same error
}

// The pauses between two polls of a file whose -wal is watched. A commit becomes visible some time after its last write
// to the -wal: after the sync and an update of shared memory, which cause no event. So the first poll comes firstPoll
// after a write, and the pause then doubles up to lastPoll. A sync that outlasts slowestSync is left to the safety look.
//
// A poll takes the writer's turn, and one that finds a commit wakes many jobs. So after any process's commit, the next ones
// are batched for as long as their rush has lasted, up to batchFor: a busy file is polled a hundred times a second. An
// application that has just committed may be waiting to commit again, so polls come sooner while they find its commits one
// by one.
//
// Go's timers can't wait for less than a millisecond in an idle process, and a quick disk syncs sooner. So on a quiet file up to
// quickPolls come first, with quickPause before each.
const (
	quickPause  = 200 * time.Microsecond
	quickPolls  = 4
	firstPoll   = time.Millisecond
	batchFor    = 10 * time.Millisecond
	lastPoll    = time.Second
	slowestSync = 10 * time.Second
)

// followWAL polls after each write that is reported, until ctx ends.
func (db *DB) followWAL(ctx context.Context, written <-chan struct{}) {
	var wrote, awaited time.Time // the last report of a write, and the first of those whose commit has not been seen
	var finds recentFinds
	db.jobs.Run(ctx, wake.Job{Bell: written, Do: func(ctx context.Context, cause wake.Cause) wake.Next {
		if cause.Has(wake.Rung | wake.Start) { // a commit may be under way at the start
			goesOn := time.Since(wrote) < 2*batchFor && db.lastCommit().Before(awaited)
			wrote = time.Now()
			if !goesOn {
				awaited = wrote
			}
			forLongWrite := min(time.Since(awaited), batchFor) // a large transaction writes long before it commits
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
			since = max(since, batchFor)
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
	return min(batchFor, max(firstPoll<<f.inARow, time.Since(f.last)/4))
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
	if gap > 2*batchFor { // the polls of a rush are batchFor apart themselves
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
