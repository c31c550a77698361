package relay

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"comanda/schema/workflow"
	"comanda/store"
)

// The bounds of one batch of plans. Sends and orders wait for its transaction, and other workflows for its jq.
const (
	planFor      = 100 * time.Millisecond
	planTickets  = 1000
	planBytes    = 4 << 20
	setAsideWait = 5 * time.Second
)

// planRuns reads a batch of a workflow's due runs, plans them with no transaction open, and stores the plans.
func (p *planner) planRuns(ctx context.Context, name string, result *passResult) error {
	due, err := p.readDue(ctx, name)
	if err != nil {
		return fmt.Errorf("read the runs of %s: %w", name, err)
	}
	planned := p.planSome(ctx, due, result)
	if ctx.Err() != nil { // an expression that was cut off is no error of the run
		return nil
	}
	if len(planned) == 0 {
		return nil
	}
	result.planned += len(planned)
	result.wasFull = result.wasFull || len(due) == p.r.opt.Batch || len(planned) < len(due)
	p.after[name] = planned[len(planned)-1].ID

	p.r.opt.Crash("plan.before_write")
	if err := p.storeAll(ctx, planned); err != nil {
		return fmt.Errorf("plan the runs of %s: %w", name, err)
	}
	p.r.opt.Crash("plan.after_commit")
	return nil
}

// readDue goes round the due runs by id, so that one which keeps changing takes no other's turn. It also compiles their
// definitions.
func (p *planner) readDue(ctx context.Context, name string) (due []store.DueRun, err error) {
	maps.DeleteFunc(p.setAside, func(_ int64, until time.Time) bool { return time.Now().After(until) })
	definitions := map[string]workflow.Definition{}
	err = p.r.opt.DB.View(ctx, func(tx *store.Tx) (err error) {
		due, err = p.nextDue(tx, name)
		if err != nil {
			return err
		}
		for _, run := range due {
			_, isRead := definitions[run.Digest]
			if isRead || p.compiled[run.Digest] != nil {
				continue
			}
			definitions[run.Digest], err = runsOf(tx).WorkflowDefinition(run.Digest)
			if err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	for digest, definition := range definitions {
		compiled, problems := workflow.Compile(definition)
		if len(problems) > 0 {
			return nil, fmt.Errorf("a stored definition can't be used: %s", problems[0].Says)
		}
		p.compiled[digest] = compiled
	}
	return due, nil
}

// nextDue reads the due runs after the last one that was planned, and then those from the beginning.
func (p *planner) nextDue(tx *store.Tx, name string) ([]store.DueRun, error) {
	after := p.after[name]
	due, err := runsOf(tx).DueRuns(name, after, p.r.opt.Batch)
	if err != nil {
		return nil, err
	}
	if after == 0 || len(due) == p.r.opt.Batch {
		return due, nil
	}
	earlier, err := runsOf(tx).DueRuns(name, 0, p.r.opt.Batch-len(due))
	if err != nil {
		return nil, err
	}
	earlier = slices.DeleteFunc(earlier, func(run store.DueRun) bool { return run.ID > after })
	return append(due, earlier...), nil
}

// planSome plans runs until one of a batch's bounds is reached.
func (p *planner) planSome(ctx context.Context, due []store.DueRun, result *passResult) (planned []store.PlannedRun) {
	began := time.Now()
	var tickets, bytes int
	for _, run := range due {
		if until, isSetAside := p.setAside[run.ID]; isSetAside {
			result.comeBackIn(max(time.Until(until), time.Millisecond))
			continue
		}
		run.Run.CheckPayload = p.checkPayload
		plan := p.compiled[run.Digest].Plan(ctx, run.Run)
		planned = append(planned, store.PlannedRun{DueRun: run, Plan: plan, Workers: p.workers})
		tickets += len(plan.Add) + len(plan.Discard)
		for _, t := range plan.Add {
			bytes += len(t.Payload)
		}
		if tickets >= planTickets || bytes >= planBytes || time.Since(began) >= planFor {
			break
		}
	}
	return planned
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
			p.r.opt.Log.Error("the plan of a run could not be stored, and is tried again", "run", run.ID, "error", err)
			p.setAside[run.ID] = time.Now().Add(setAsideWait)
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
			if t.Delay == 0 {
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

// withoutNewTickets is the plan of a run that must wait for a person, since another ticket has the key of one of its steps.
func withoutNewTickets(run store.PlannedRun) store.PlannedRun {
	run.Plan.Wait = workflow.Wait{Cause: workflow.WaitsKeyTaken, Ref: run.Plan.Add[0].Ref}
	run.Plan.Add = nil
	run.Plan.Pass = nil
	return run
}
