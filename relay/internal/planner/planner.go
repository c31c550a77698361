package planner

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"comanda/relay/internal/background"
	"comanda/schema/workflow"
	"comanda/store/outbox"
	"comanda/store/outbox/form"
	"comanda/store/runs"
	"comanda/store/wake"
)

// Planner is one process's part in starting and planning runs. It is safe for concurrent use.
type Planner struct {
	opt   Options
	relay Relay
	bell  chan struct{}
	inUse atomic.Bool // the database has had a workflow, so commits may concern the planner

	backlogEnded chan struct{}

	hasReadFailed atomic.Bool // of the application's database, since the last pass began

	definitions *definitions
	blueprints  sync.Map // by workflow: *blueprint
	crashes     *planCrashes
	slow        *slowPlans

	turn         background.Lock  // one pass at a time; it guards the fields below
	after        map[string]int64 // by workflow: the last run that was planned, where its next pass goes on
	failedPasses background.Failures
}

// New starts nothing.
func New(opt Options, relay Relay) *Planner {
	p := &Planner{opt: opt, relay: relay, bell: make(chan struct{}, 1), turn: background.NewLock(),
		failedPasses: background.Failures{Log: opt.Log}, after: map[string]int64{}, definitions: newDefinitions(),
		crashes: &planCrashes{opt: opt}, backlogEnded: make(chan struct{}, 1)}
	p.slow = newSlowPlans(p, opt.Memory)
	return p
}

// Starts reports whether this process starts the runs of a workflow.
func (p *Planner) Starts(name string) bool { return slices.Contains(p.opt.Workflows, name) }

// Run makes passes until ctx ends. onPanic is told of a panic.
func (p *Planner) Run(ctx context.Context, onPanic func(error)) {
	awaitWorkers := p.slow.start(ctx, onPanic)
	defer awaitWorkers()
	p.opt.DB.Jobs().Run(ctx, wake.Job{Own: background.LookAfter, Others: wake.AtOnce, Bell: p.bell, Recover: onPanic, Do: p.round})
}

// IsInUse reports whether the database has had a workflow.
func (p *Planner) IsInUse() bool { return p.inUse.Load() }

// TicketsMayBeDue asks for a pass, unless the database has no workflows.
func (p *Planner) TicketsMayBeDue() {
	if p.inUse.Load() {
		background.Ring(p.bell)
	}
}

// StepEnded asks for a pass. Another process may have added the first workflow since this one started.
func (p *Planner) StepEnded() {
	p.inUse.Store(true)
	background.Ring(p.bell)
}

// SignalsArePending starts the planner of a database without workflows, where such a signal must still reach review.
func (p *Planner) SignalsArePending() {
	if !p.inUse.Swap(true) {
		background.Ring(p.bell)
	}
}

func (p *Planner) round(ctx context.Context, cause wake.Cause) wake.Next {
	if cause.Has(wake.Start) {
		p.findOutIfInUse(ctx)
	}
	if !p.inUse.Load() {
		return wake.Asleep()
	}
	began := time.Now()
	result, err := p.Pass(ctx)
	if ctx.Err() != nil {
		return wake.End()
	}
	if err != nil {
		p.failedPasses.Failed(err)
		return wake.In(p.failedPasses.Wait()) // a commit ends this wait, since the fault may be one workflow's
	}
	p.failedPasses.Passed()
	if !result.worked() {
		return background.WhenDue(result.nextIn)
	}
	if !result.wasFull {
		p.pauseDuringBacklog(ctx, longestPause(time.Since(began)))
	}
	return wake.In(0)
}

// findOutIfInUse spares a database without workflows every further read. After an error it assumes that there are some.
func (p *Planner) findOutIfInUse(ctx context.Context) {
	var all []workflow.Definition
	err := p.opt.DB.View(ctx, func(tx *outbox.Tx) (err error) {
		all, err = runs.In(tx).Workflows()
		return err
	})
	if err != nil {
		p.inUse.Store(true)
		return
	}
	if len(all) > 0 {
		p.inUse.Store(true)
	}
}

// Tally counts the tickets that start runs.
type Tally struct{ Claimed, Done, Review int }

// Result is what one pass has done.
type Result struct {
	Tally
	Planned int           // runs, also those that were left to slowPlans
	events  int           // signals, cancellations and timers
	wasFull bool          // more runs are due
	nextIn  time.Duration // until a ticket or a timer is due, or a run that was set aside is tried again; 0 if there is none
}

func (r Result) worked() bool { return r.Claimed > 0 || r.Planned > 0 || r.events > 0 }

func (r *Result) comeBackIn(d time.Duration) {
	if d > 0 && (r.nextIn == 0 || d < r.nextIn) {
		r.nextIn = d
	}
}

// Pass starts one batch of each workflow's runs, and plans one batch. So workflows with backlogs take turns.
func (p *Planner) Pass(ctx context.Context) (result Result, err error) {
	p.turn.Lock()
	defer p.turn.Unlock()
	p.hasReadFailed.Store(false)
	if err := p.crashes.countOnce(ctx); err != nil {
		return result, err
	}
	due, err := p.look(ctx, &result)
	if err != nil {
		return result, err
	}
	var failures []error
	if due.signals { // first, so that a run starts with its early cancellation
		failures = append(failures, p.dispatchSignals(ctx, &result))
	}
	if due.timers {
		failures = append(failures, p.fireTimers(ctx, &result))
	}
	toPlan := due.toPlan
	if result.events > 0 {
		failures = append(failures, p.opt.DB.ViewOptimistic(ctx, func(tx *outbox.Tx) (err error) {
			toPlan, err = runs.In(tx).DueWorkflows()
			return err
		}))
	}
	// A workflow without due runs has none that waits for its turn, so its next pass need not go round.
	maps.DeleteFunc(p.after, func(name string, _ int64) bool { return !slices.Contains(toPlan, name) })
	for _, name := range due.toStart {
		failures = append(failures, p.startRuns(ctx, name, &result))
		if !slices.Contains(toPlan, name) {
			toPlan = append(toPlan, name)
		}
	}
	for _, name := range toPlan {
		failures = append(failures, p.planRuns(ctx, name, &result))
	}
	return result, errors.Join(failures...)
}

// dueWork is what a pass has to do.
type dueWork struct {
	toStart, toPlan []string // the workflows that have due tickets, and those that have due runs
	signals, timers bool
}

func (p *Planner) look(ctx context.Context, result *Result) (due dueWork, err error) {
	var withTickets []string
	var outlooks []outbox.Outlook // of those workflows, and then that of the signals if there are any
	var timers outbox.Outlook
	err = p.opt.DB.ViewOptimistic(ctx, func(tx *outbox.Tx) (err error) {
		due.toPlan, err = runs.In(tx).DueWorkflows()
		if err != nil {
			return err
		}
		timers, err = runs.In(tx).TimerOutlook()
		if err != nil {
			return err
		}
		kinds, err := tx.PendingTypes()
		if err != nil {
			return err
		}
		withTickets = nil
		var scopes []outbox.Scope
		for _, kind := range kinds {
			if p.Starts(kind) {
				withTickets = append(withTickets, kind)
				scopes = append(scopes, outbox.RealTarget(kind, outbox.InWorkflow))
			}
		}
		if slices.ContainsFunc(kinds, form.GoesToRun) {
			scopes = append(scopes, outbox.Signals())
		}
		outlooks, err = tx.Outlooks(scopes, p.opt.TargetOf)
		return err
	})
	if err != nil {
		return due, err
	}
	due.timers = timers.Due
	result.comeBackIn(timers.NextIn)
	for i, outlook := range outlooks {
		result.comeBackIn(outlook.NextIn)
		if i == len(withTickets) {
			due.signals = outlook.Due
		} else if outlook.Due {
			due.toStart = append(due.toStart, withTickets[i])
		}
	}
	return due, nil
}

// mostPassesInDrain lets RunOnce return although a run keeps changing. What is left stays due.
const mostPassesInDrain = 1000

// Drain makes passes until no run is due, it has started a batch of runs, or it has made mostPassesInDrain.
func (p *Planner) Drain(ctx context.Context) (sum Tally, err error) {
	if !p.inUse.Load() {
		p.findOutIfInUse(ctx)
	}
	for passes := 0; passes < mostPassesInDrain && p.inUse.Load() && ctx.Err() == nil; passes++ {
		result, err := p.Pass(ctx)
		sum.Claimed += result.Claimed
		sum.Done += result.Done
		sum.Review += result.Review
		if err != nil {
			return sum, err
		}
		if !result.worked() || sum.Claimed >= p.opt.Batch {
			break
		}
	}
	return sum, nil
}
