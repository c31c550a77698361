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
	if left > 0 && !owed {
		return false, wake.In(left)
	}
	return !s.db.IsGrounded(), wake.Asleep()
}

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
		s.db.Jobs().Run(ctx, wake.Job{Bell: s.bell, Do: turn})
	}()
	<-ctx.Done()
	select {
	case <-done:
	case <-time.After(waitAtTheEnd):
	}
}
