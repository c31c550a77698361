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
	Every time.Duration // 0: only on request

	now  func() time.Time
	bell chan struct{}
}

// NewSchedule goes by the clock now.
func NewSchedule(every time.Duration, now func() time.Time) *Schedule {
	return &Schedule{Every: every, now: now, bell: make(chan struct{}, 1)}
}

// Left is the time until the next backup is due; 0 or less if it is due now. A last backup that lies far in the future
// counts as old, or a clock that was once wrong would end all backups.
func (s *Schedule) Left(last time.Time) time.Duration { return s.Every - s.now().Sub(last).Abs() }

// Stuck reports whether a running backup has taken so long that its disk must be hanging.
func (s *Schedule) Stuck(began time.Time) bool { return s.now().Sub(began) > stuckAfter }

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
func (s *Schedule) Run(ctx context.Context, jobs *wake.Runner, turn func(context.Context, wake.Cause) wake.Next) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		jobs.Run(ctx, wake.Job{Bell: s.bell, Do: turn})
	}()
	<-ctx.Done()
	select {
	case <-done:
	case <-time.After(waitAtTheEnd):
	}
}
