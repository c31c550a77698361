package backup

import (
	"context"
	"time"

	"comanda/store/wake"
)

const (
	stuckAfter   = 6 * time.Hour
	waitAtTheEnd = 2 * time.Second
)

// Schedule times the backups that a server makes by itself, of any format. It remembers none: each turn asks anew when the
// last was made, so the schedule holds across restarts.
type Schedule struct {
	db    *DB
	every time.Duration // 0: only on request
	bell  chan struct{}

	own, others time.Duration // see FollowCommits
}

// NewSchedule goes by the clock of db.
func NewSchedule(db *DB, every time.Duration) *Schedule {
	return &Schedule{db: db, every: every, bell: make(chan struct{}, 1)}
}

// Due reports whether a scheduled backup is to be made now, and if not, when to ask again. owed says that the last one
// does not count, however young it is.
func (s *Schedule) Due(last time.Time, owed bool) (due bool, next wake.Next) {
	if s.every <= 0 {
		return false, wake.Asleep()
	}
	// A last backup that lies far in the future counts as old, or a clock that was once wrong would end all backups.
	left := s.every - s.db.Now().Sub(last).Abs()
	if owed {
		left = 0
	}
	return s.dueIn(left)
}

// DueAt is Due for a format that works out the time of its next backup by itself.
func (s *Schedule) DueAt(at time.Time) (due bool, next wake.Next) {
	return s.dueIn(at.Sub(s.db.Now()))
}

func (s *Schedule) dueIn(left time.Duration) (due bool, next wake.Next) {
	if left > 0 {
		return false, wake.In(left)
	}
	return !s.db.IsGrounded(), wake.Asleep()
}

// FollowCommits has Run also take a turn soon after each commit.
func (s *Schedule) FollowCommits() { s.own, s.others = 2*time.Second, 10*time.Second }

// Stuck reports whether a running backup has taken so long that its disk must be hanging.
func (s *Schedule) Stuck(began time.Time) bool { return s.db.Now().Sub(began) > stuckAfter }

// Ring asks for a turn at once, with the cause wake.Rung. It reports false if one was asked for already.
func (s *Schedule) Ring() bool {
	select {
	case s.bell <- struct{}{}:
		return true
	default:
		return false
	}
}

// Run takes turns until ctx ends. It does not wait for a disk that hangs: an unfinished backup harms nothing.
func (s *Schedule) Run(ctx context.Context, turn func(context.Context, wake.Cause) wake.Next) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		s.db.Jobs().Run(ctx, wake.Job{Bell: s.bell, Own: s.own, Others: s.others, Do: turn})
	}()
	<-ctx.Done()
	select {
	case <-done:
	case <-time.After(waitAtTheEnd):
	}
}
