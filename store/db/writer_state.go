package db

import (
	"cmp"
	"context"
	"errors"
	"sync/atomic"
	"time"

	"comanda/schema/health"
	"comanda/store/wake"
)

// Doing is the writer's activity.
type Doing int

// The activities of the writer.
const (
	Idle    Doing = iota // it waits for something to do
	Locked               // another process has the file's write lock
	Working              // a transaction's statements run
	Syncing              // it waits for the disk to take a commit, or a checkpoint
)

// WriterState is the writer's activity and how long it has lasted.
type WriterState struct {
	Doing Doing
	For   time.Duration

	OnServer  bool
	Away      bool          // it is Locked, and its last try did not reach the server
	Unreached time.Duration // since the oldest read of WatchReach that the server has not answered

	loginIsRefused bool
}

// String is the state in words, for a person.
func (w WriterState) String() string { return cmp.Or(w.wait().String(), "the writer is idle") }

// activity publishes the writer's state. Activity and start time share one atomic number, so reading it never blocks.
type activity struct {
	born   time.Time // for its monotonic clock
	now    atomic.Int64
	locked atomic.Int64 // start of the current run of failed waits for the lock; 0 if none

	unreached atomic.Pointer[time.Time] // see WatchReach
}

const doingBits = 2 // the low bits of activity.now hold the Doing

func (s *activity) enter(d Doing) {
	s.now.Store(int64(time.Since(s.born))<<doingBits | int64(d))
}

// wasLocked records whether a wait for the write lock was in vain.
func (s *activity) wasLocked(since time.Time, vain bool) {
	switch {
	case !vain:
		s.locked.Store(0)
	case s.locked.Load() == 0:
		s.locked.Store(max(1, int64(since.Sub(s.born))))
	}
}

// Writer returns the writer's state. It answers even when the writer or the disk hangs.
func (db *DB) Writer() WriterState {
	age := time.Since(db.activity.born)
	now := db.activity.now.Load()
	state := WriterState{Doing: Doing(now & (1<<doingBits - 1)), For: age - time.Duration(now>>doingBits), OnServer: db.OnServer()}
	if since := db.activity.locked.Load(); since != 0 && (state.Doing == Idle || state.Doing == Locked) {
		state.Doing, state.For, state.Away = Locked, age-time.Duration(since), errors.Is(db.LastCommit(), ErrAway)
	}
	if since := db.activity.unreached.Load(); since != nil {
		state.Unreached = time.Since(*since)
	}
	state.loginIsRefused = db.OnServer() && db.server.LoginIsRefused()
	if state.Doing == Idle {
		state.For = 0
	}
	return state
}

// Writable reports whether a write can be expected to begin at once and to end well: no other process has the file's
// lock, and the last commit did not fail.
func (db *DB) Writable() bool { return db.Writer().Doing != Locked && db.LastCommit() == nil }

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

// healthState remembers how the last commit ended.
type healthState struct {
	last   atomic.Pointer[error]
	groups atomic.Int64               // commits that wrote
	full   atomic.Pointer[lackOfRoom] // see LatelyFull
}

func (h *healthState) commit(err error, wrote bool) {
	if err != nil {
		h.last.Store(&err)
		return
	}
	if wrote { // an empty transaction proves nothing about the disk
		h.last.Store(nil)
		h.groups.Add(1)
	}
}

// member notes a member's error only where it is the disk's fault, not the caller's.
func (h *healthState) member(err error) {
	if errors.Is(err, ErrFull) || IsDiskFault(err) {
		h.last.Store(&err)
	}
	if errors.Is(err, ErrFull) {
		h.full.Store(&lackOfRoom{err, time.Now()})
	}
}

// LastCommit returns the error with which the last commit failed, or nil.
func (db *DB) LastCommit() error {
	if e := db.health.last.Load(); e != nil {
		return *e
	}
	return nil
}

// Commits returns how many commits have written since the file was opened: each is one fsync.
func (db *DB) Commits() int64 { return db.health.groups.Load() }

// lackOfRoom is a write that met a full disk.
type lackOfRoom struct {
	err error
	at  time.Time
}

const fullFor = 10 * time.Second

// LatelyFull returns the ErrFull of a write in the last seconds, or nil. A server can't be asked for its room, and a small
// write proves none: it fits into a page that is there.
func (db *DB) LatelyFull() error {
	if full := db.health.full.Load(); full != nil && time.Since(full.at) < fullFor {
		return full.err
	}
	return nil
}
