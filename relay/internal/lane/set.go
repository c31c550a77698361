package lane

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"comanda/relay/config"
	"comanda/relay/internal/claims"
	"comanda/relay/internal/job"
	"comanda/relay/internal/planner"
	"comanda/relay/internal/steps"
	"comanda/relay/internal/transition"
)

// Set is the lanes of one process.
type Set struct {
	All []*Lane // one for each target with an address

	// The planner and the transitions need the lanes too, so they are set after NewSet, and before any pass.
	Planner     *planner.Planner
	Transitions *transition.Engine

	opt     *config.Settings
	byName  map[string]*Lane
	lookout lookout
	loop    atomic.Pointer[job.Scope] // nil before a Loop runs
	shop    atomic.Pointer[shopName]
}

// NewSet returns a lane for each target. It starts nothing.
func NewSet(opt *config.Settings, targets []*job.Target, trim steps.Trimmers, log *steps.RunLog) *Set {
	s := &Set{opt: opt, byName: map[string]*Lane{}}
	s.lookout = lookout{set: s, bell: make(chan struct{}, 1)}
	for _, t := range targets {
		l := newLane(s, t, trim, log)
		s.All = append(s.All, l)
		s.byName[t.Remote.Name] = l
	}
	return s
}

// Target returns the target of that name, or nil if this process has no address for it.
func (s *Set) Target(name string) *job.Target {
	l := s.byName[name]
	if l == nil {
		return nil
	}
	return l.Target
}

// SetLoop names the loop in which the steps that transitions offer are sent. It must precede the first offer.
func (s *Set) SetLoop(loop *job.Scope) { s.loop.Store(loop) }

// Start runs all lanes and their lookout until that loop ends. onPanic returns the function that is told of a panic.
func (s *Set) Start(onPanic func(log *slog.Logger, says string) func(error)) {
	loop := s.loop.Load()
	for _, l := range s.All {
		restarted := onPanic(l.Target.Log, "lane begins again")
		loop.Running.Go(func() { l.run(loop, restarted) })
		loop.Running.Go(func() { l.watchRate(loop.Ctx, restarted) })
		loop.Running.Go(func() { l.followCredential(loop.Ctx, restarted) })
	}
	if len(s.All) > 0 {
		loop.Running.Go(func() { s.lookout.run(loop.Ctx, onPanic(s.opt.Log, "relay begins again")) })
	}
}

// RunOnce makes one pass of each lane, with at most limit tickets in all, and waits for their jobs. It returns the last error.
func (s *Set) RunOnce(ctx context.Context, limit int, sum *claims.Tallies) (err error) {
	var running sync.WaitGroup
	for _, l := range s.All {
		started, passErr := l.pass(&job.Scope{Ctx: ctx, Running: &running}, limit, new(time.Time), sum)
		limit -= started
		if passErr != nil {
			err = passErr
		}
	}
	running.Wait()
	return err
}

// TakeAll waits for every job to end, and keeps its place.
func (s *Set) TakeAll() {
	for _, l := range s.All {
		l.workers.TakeAll()
		l.prefetch.Spare.TakeAll()
	}
}

// IsBusy reports whether a target's lane has a ticket under way, or must wait for a turn.
func (s *Set) IsBusy(name string) bool {
	l := s.byName[name]
	return len(l.workers) > 0 || l.pace.Next() > 0
}
