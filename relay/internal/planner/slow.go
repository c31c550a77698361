package planner

import (
	"context"
	"errors"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"comanda/relay/internal/background"
	"comanda/schema/workflow"
	"comanda/store/outbox"
	"comanda/store/runs"
	"comanda/store/wake"
)

// Plans go through a multilevel feedback queue. Each is first tried in its batch, within a small budget. One that exceeds a budget
// starts again at the next level, which has one worker and a larger budget. So a plan waits only for others of its own size, and
// any number of large runs need the memory of one.

// BatchBudget is enough for a plain fan-out of the largest width.
var BatchBudget = workflow.Budget{Memory: 8 << 20, Instructions: 200_000, CPUTime: 50 * time.Millisecond, Tentative: true}

// setAsideWait is how long a run is left alone after its plan could not be made or stored.
const setAsideWait = 5 * time.Second

// slowPlans has the due runs that the planner's batches leave out: those at its levels, and those that were set aside.
type slowPlans struct {
	p         *Planner
	levels    []*level
	isRunning atomic.Bool

	mu    sync.Mutex // also guards the levels' queues
	byRun map[int64]*slowPlan
}

type level struct {
	budget workflow.Budget
	queue  []*slowPlan
	bell   chan struct{}
}

// slowPlan stands for one version of a run. It keeps none of the run's data, which its worker reads again.
type slowPlan struct {
	workflow     string
	run, version int64
	cancel       context.CancelFunc // nil until a worker has taken it
	asideUntil   time.Time          // zero unless it was set aside
}

// newSlowPlans takes the memory of the full budget.
func newSlowPlans(p *Planner, memory int64) *slowPlans {
	s := &slowPlans{p: p, byRun: map[int64]*slowPlan{}}
	for _, budget := range []workflow.Budget{
		{Memory: memory / 4, Instructions: 5_000_000, CPUTime: time.Second, Tentative: true},
		{Memory: memory},
	} {
		s.levels = append(s.levels, &level{budget: budget, bell: make(chan struct{}, 1)})
	}
	return s
}

func (s *slowPlans) lastLevel() *level { return s.levels[len(s.levels)-1] }

func (s *slowPlans) fullBudget() workflow.Budget { return s.lastLevel().budget }

// start runs the workers until ctx ends. await returns when they have stopped. onPanic is told of a panic.
func (s *slowPlans) start(ctx context.Context, onPanic func(error)) (await func()) {
	var workers sync.WaitGroup
	for _, l := range s.levels {
		workers.Go(func() {
			s.p.opt.DB.Jobs().Run(ctx, wake.Job{Bell: l.bell, Recover: onPanic, Do: func(ctx context.Context, _ wake.Cause) wake.Next {
				return s.planNext(ctx, l)
			}})
		})
	}
	s.isRunning.Store(true)
	return func() {
		workers.Wait()
		s.isRunning.Store(false)
		s.mu.Lock()
		defer s.mu.Unlock()
		clear(s.byRun) // the runs are still due
		for _, l := range s.levels {
			l.queue = nil
		}
	}
}

// excluded returns runs.DueFilter.Except, and the time until a run that was set aside is tried again, or 0.
func (s *slowPlans) excluded() (versions map[int64]int64, backIn time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	versions = map[int64]int64{}
	for id, plan := range s.byRun {
		if !plan.asideUntil.IsZero() {
			left := time.Until(plan.asideUntil)
			if left <= 0 {
				delete(s.byRun, id)
				continue
			}
			if backIn == 0 || left < backIn {
				backIn = left
			}
		}
		versions[id] = plan.version
	}
	return versions, backIn
}

// add takes over a run that its batch could not plan.
func (s *slowPlans) add(name string, run runs.DueRun) {
	s.mu.Lock()
	defer s.mu.Unlock()
	plan := &slowPlan{workflow: name, run: run.ID, version: run.Version}
	s.byRun[run.ID] = plan
	if mustPlanAlone(run) {
		s.lastLevel().enqueue(plan)
		return
	}
	s.levels[0].enqueue(plan)
}

func (l *level) enqueue(plan *slowPlan) {
	l.queue = append(l.queue, plan)
	background.Ring(l.bell)
}

func (s *slowPlans) setAside(run, version int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.byRun[run] = &slowPlan{run: run, version: version, asideUntil: time.Now().Add(setAsideWait)}
}

// drop forgets a run, and interrupts its plan.
func (s *slowPlans) drop(run int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	plan := s.byRun[run]
	if plan == nil {
		return
	}
	delete(s.byRun, run)
	if plan.cancel != nil {
		plan.cancel()
	}
	for _, l := range s.levels {
		l.queue = slices.DeleteFunc(l.queue, func(other *slowPlan) bool { return other == plan })
	}
}

// planNext plans the first run of a level.
func (s *slowPlans) planNext(ctx context.Context, l *level) wake.Next {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	plan := s.take(l, cancel)
	if plan == nil {
		return wake.Asleep()
	}
	isOverBudget := false
	defer func() { s.finish(plan, isOverBudget) }() // also after a panic, or no batch would see the run again

	err := s.planAndStore(ctx, plan, l.budget)
	isOverBudget = errors.Is(err, workflow.ErrOverBudget)
	if isOverBudget || ctx.Err() != nil {
		return wake.In(0)
	}
	if err != nil {
		s.p.setAside(runs.DueRun{ID: plan.run, Version: plan.version}, err)
	}
	return wake.In(0)
}

// take returns nil if the level has no run.
func (s *slowPlans) take(l *level, cancel context.CancelFunc) *slowPlan {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(l.queue) == 0 {
		return nil
	}
	plan := l.queue[0]
	l.queue = l.queue[1:]
	plan.cancel = cancel
	return plan
}

// finish passes a run on to the last level, or back to the batches.
func (s *slowPlans) finish(plan *slowPlan, isOverBudget bool) {
	defer background.Ring(s.p.bell)
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.byRun[plan.run] != plan: // it was dropped, or set aside
	case isOverBudget:
		s.lastLevel().enqueue(plan)
	default:
		delete(s.byRun, plan.run)
	}
}

// planAndStore does nothing if the run has changed, or another process has planned it.
func (s *slowPlans) planAndStore(ctx context.Context, plan *slowPlan, budget workflow.Budget) error {
	p := s.p
	var due []runs.DueRun
	err := p.opt.DB.View(ctx, func(tx *outbox.Tx) (err error) {
		due, err = p.readRuns(tx, runs.DueFilter{Workflow: plan.workflow, After: plan.run - 1, Limit: 1})
		return err
	})
	if err != nil {
		return err
	}
	isUnchanged := len(due) == 1 && due[0].ID == plan.run && due[0].Version == plan.version
	if !isUnchanged {
		return nil
	}
	if !budget.Tentative { // the garbage of earlier plans would otherwise add to this one's memory
		runtime.GC()
	}
	unmark := p.crashes.mark(plan.run)
	defer unmark()
	planned := p.plan(ctx, due[0], budget, p.relay.CheckPayload)
	if planned.Plan.Err != nil {
		return planned.Plan.Err
	}
	return p.storeAll(ctx, []runs.PlannedRun{planned})
}
