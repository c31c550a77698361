package db

import (
	"cmp"
	"errors"
	"sync/atomic"
	"time"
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

const doingBits = 2 // the low bits of stage.now hold the Doing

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
