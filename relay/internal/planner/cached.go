package planner

import (
	"context"
	"errors"
	"time"

	"comanda/schema/workflow"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// This file plans for transitions, which have their runs in memory.

// blueprintFor is how long a blueprint is used. The guard refuses an outdated one, and the planner then starts the run.
const blueprintFor = time.Second

type blueprint struct {
	runs.Blueprint
	readAt time.Time
}

// Blueprint is nil unless this process starts the workflow's runs, and can read its definition.
func (p *Planner) Blueprint(ctx context.Context, name string) *runs.Blueprint {
	if !p.Starts(name) {
		return nil
	}
	known, _ := p.blueprints.Load(name)
	if b, isKnown := known.(*blueprint); isKnown && time.Since(b.readAt) < blueprintFor {
		return &b.Blueprint
	}
	b := &blueprint{readAt: time.Now()}
	err := p.opt.DB.View(ctx, func(tx *outbox.Tx) (err error) {
		b.Blueprint, err = runs.In(tx).Blueprint(name)
		if err != nil {
			return err
		}
		return p.definitions.load(tx, b.Digest)
	})
	if err != nil { // a pass meets the same error
		return nil
	}
	p.blueprints.Store(name, b)
	return &b.Blueprint
}

// Definition is that of a run which this process has planned, or has a blueprint for.
func (p *Planner) Definition(digest string) workflow.Definition {
	return p.definitions.compiled(digest).Definition()
}

// PlanCached plans a run within the budget of a batch.
func (p *Planner) PlanCached(run runs.DueRun) runs.PlannedRun {
	return p.plan(context.Background(), run, BatchBudget, p.relay.CheckPayload)
}

var lockedBudget = workflow.Budget{Memory: 1 << 20, Instructions: 10_000, CPUTime: time.Millisecond, Tentative: true}

var errUsersCode = errors.New("a user's code would check it")

// PlanUnderLock is PlanCached between two functions. Its plan waits if it has a payload of an effect that is not plain.
func (p *Planner) PlanUnderLock(run runs.DueRun, isPlain func(effect string) bool) runs.PlannedRun {
	return p.plan(context.Background(), run, lockedBudget, func(effect, payload string) error {
		if !isPlain(effect) {
			return errUsersCode
		}
		return p.relay.CheckPayload(effect, payload)
	})
}
