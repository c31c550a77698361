package relay

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"slices"
	"time"

	"comanda/schema/workflow"
	"comanda/store"
)

// The bounds of one batch of plans. Sends and orders wait for its transaction, and other workflows for its jq.
const (
	planFor     = 100 * time.Millisecond
	planTickets = 1000
	planBytes   = 4 << 20
)

// planRuns reads a batch of a workflow's due runs, plans them with no transaction open, and stores the plans.
func (p *planner) planRuns(ctx context.Context, name string, result *passResult) error {
	except, backIn := p.slow.excluded()
	result.comeBackIn(backIn)
	due, err := p.nextDue(ctx, store.DueFilter{Workflow: name, After: p.after[name], Limit: p.r.opt.Batch, Except: except})
	if err != nil {
		return fmt.Errorf("read the runs of %s: %w", name, err)
	}
	planned, tried := p.planSome(ctx, name, due)
	if ctx.Err() != nil || tried == 0 {
		return nil
	}
	result.planned += tried
	result.wasFull = result.wasFull || len(due) == p.r.opt.Batch || tried < len(due)
	p.after[name] = due[tried-1].ID
	if len(planned) == 0 {
		return nil
	}

	p.r.opt.Crash("plan.before_write")
	if err := p.storeAll(ctx, planned); err != nil {
		return fmt.Errorf("plan the runs of %s: %w", name, err)
	}
	p.r.opt.Crash("plan.after_commit")
	return nil
}

// planSome plans runs until one of a batch's bounds is reached. It has tried the first so many, and left the slow ones to p.slow.
func (p *planner) planSome(ctx context.Context, name string, due []store.DueRun) (planned []store.PlannedRun, tried int) {
	began := time.Now()
	var tickets, bytes int
	for _, run := range due {
		tried++
		one := p.planInBatch(ctx, run)
		switch {
		case ctx.Err() != nil:
			return nil, 0
		case errors.Is(one.Plan.Err, workflow.ErrOverBudget):
			p.slow.add(name, run)
		case one.Plan.Err != nil:
			p.setAside(run, one.Plan.Err)
		default:
			planned = append(planned, one)
			tickets += len(one.Plan.Add) + len(one.Plan.Discard)
			bytes += len(one.Plan.Output) + len(one.Plan.Result)
			if one.Plan.Next != nil {
				bytes += len(one.Plan.Next.Payload)
			}
			if one.Plan.OnEnd != nil {
				bytes += len(one.Plan.OnEnd.Payload)
			}
			for _, t := range slices.Concat(one.Plan.Add, one.Plan.Refreshed) {
				bytes += len(t.Payload)
			}
		}
		if tickets >= planTickets || bytes >= planBytes || time.Since(began) >= planFor {
			break
		}
	}
	return planned, tried
}

// planInBatch plans a run within the smallest budget. Without a loop nothing would take a slow plan over, so it has the full one.
func (p *planner) planInBatch(ctx context.Context, run store.DueRun) store.PlannedRun {
	p.slow.drop(run.ID) // it has changed, so a plan that is under way could not be stored
	budget := p.slow.fullBudget()
	if p.slow.isRunning.Load() {
		if mustPlanAlone(run) {
			return store.PlannedRun{Plan: workflow.Plan{Err: workflow.ErrOverBudget}}
		}
		budget = batchBudget
	}
	if p.crashes.takeSuspect(run.ID) {
		unmark := p.crashes.mark(run.ID)
		defer unmark()
	}
	return p.plan(ctx, run, budget)
}

// plan plans one run. A panic, as in an effect's check of a payload, makes the run wait like one that kills the process.
func (p *planner) plan(ctx context.Context, run store.DueRun, budget workflow.Budget) (planned store.PlannedRun) {
	run.Run.Budget = budget
	run.Run.Crashes = run.Crashes >= mostPlanCrashes
	planned = store.PlannedRun{DueRun: run, Workers: p.workers}

	input := run.Run // a copy, so that the batch does not keep the loader's page
	input.CheckPayload = p.checkPayload
	input.Load = p.loader(ctx, run.ID)
	input.LoadFailure = p.failureLoader(ctx, run.ID)
	compiled := p.definitions.compiled(run.Digest)
	defer func() {
		cause := recover()
		if cause == nil {
			return
		}
		p.r.opt.Log.Error("the plan of a run panicked", "run", run.ID, "workflow", run.Workflow(), "panic", cause, "stack", string(debug.Stack()))
		input.Crashes = true
		planned.Plan = compiled.Plan(ctx, input)
	}()
	planned.Plan = compiled.Plan(ctx, input)
	return planned
}

// setAside leaves a run alone for a while, so that its fault holds up no other.
func (p *planner) setAside(run store.DueRun, why error) {
	p.r.opt.Log.Error("the plan of a run could not be made or stored, and is tried again", "run", run.ID, "workflow", run.Workflow(), "error", why)
	p.slow.setAside(run.ID, run.Version)
}

// checkPayload accepts any payload for an effect that only another process has.
func (p *planner) checkPayload(effect, payload string) error {
	checker, canCheck := p.r.opt.Effects[effect].(Checker)
	if !canCheck {
		return nil
	}
	return checker.Check(payload)
}

// storeAll stores plans together, or else one by one, so that a run whose plan the database refuses holds up no other.
func (p *planner) storeAll(ctx context.Context, planned []store.PlannedRun) error {
	err := p.store(ctx, planned...)
	if !isFaultOfOneRun(err) {
		return err
	}
	for _, run := range planned {
		err := p.store(ctx, run)
		if errors.Is(err, store.ErrStepKeyTaken) {
			err = p.store(ctx, withoutNewTickets(run))
		}
		if isFaultOfOneRun(err) {
			p.setAside(run.DueRun, err)
			continue
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (p *planner) store(ctx context.Context, planned ...store.PlannedRun) error {
	var stored []store.PlannedRun
	err := p.r.opt.DB.UpdateDraft(ctx, nil, func(tx *store.Tx) (err error) {
		stored, err = runsOf(tx).StorePlans(planned)
		return err
	})
	if err != nil {
		return err
	}
	for _, run := range stored {
		p.r.reportPlan(run)
	}
	p.wakeLanes(stored)
	return nil
}

// wakeLanes wakes the lanes that have new steps, and nothing else. A lane need not poll for a step that is due at once. For a
// delayed one it polls, and so learns how long to sleep.
func (p *planner) wakeLanes(stored []store.PlannedRun) {
	hasNewStep := map[string]bool{} // by effect
	hasDueStep := map[string]bool{}
	for _, run := range stored {
		for _, t := range run.Plan.Add {
			hasNewStep[t.Effect] = true
			if t.Delay == 0 && t.NotBefore.IsZero() {
				hasDueStep[t.Effect] = true
			}
		}
	}
	for _, l := range p.r.lanes {
		if !hasNewStep[l.remote.Name] {
			continue
		}
		nap := l.nap.Load()
		halted, _ := l.halted.Load().(store.Halt)
		if hasDueStep[l.remote.Name] && nap != nil && halted == store.NotHalted {
			nap.due.Store(true)
		}
		offer(l.poke)
	}
}

func isFaultOfOneRun(err error) bool {
	return errors.Is(err, store.ErrStepKeyTaken) || store.IsRowFault(err) || store.IsRowHeld(err)
}

// withoutNewTickets is the plan of a run that must wait for a person, since another ticket has the key of one of its steps
// or of its next run.
func withoutNewTickets(run store.PlannedRun) store.PlannedRun {
	run.Plan.Wait = workflow.Wait{Cause: workflow.WaitsKeyTaken}
	if run.Plan.Next == nil {
		run.Plan.Wait.Ref = run.Plan.Add[0].Ref
	} else {
		run.Plan.State = workflow.Running
		run.Plan.Next = nil
	}
	if run.Run.Parent != nil {
		run.Plan.Outcome = workflow.ChildWaits
	}
	run.Plan.Add = nil
	run.Plan.Pass = nil
	run.Plan.IsPartial = false
	return run
}
