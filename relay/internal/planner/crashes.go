package planner

import (
	"context"
	"fmt"

	"comanda/store/outbox"
	"comanda/store/runs"
)

// A plan that kills the process is found by a mark that outlives it: see outbox.Holder.Mark. On PostgreSQL a mark costs two round
// trips, so only two kinds of plans have one: slow ones, and the first plan of each run that was due when the process started.
// A run that has killed a process is still due then.

const (
	// After planAloneAfter crashes a run is planned at the last level of slowPlans, which takes one run at a time. So a run that
	// was only planned beside the culprit gets no further charge.
	planAloneAfter = 2
	// After mostPlanCrashes a run waits for an operator. With the first crash, which may have left no mark, that makes five.
	mostPlanCrashes = 4
	// planMarkStep makes a run's mark from its id. The inbox's marks are no multiples of it.
	planMarkStep = 4
)

func mustPlanAlone(run runs.DueRun) bool {
	return run.Crashes >= planAloneAfter && run.Crashes < mostPlanCrashes
}

// planCrashes is guarded by the planner's turn, except for mark.
type planCrashes struct {
	opt       Options
	isCounted bool
	suspects  map[int64]bool // the runs that were due at the start, and were not planned since; nil until they are read
}

// countOnce charges the runs whose marks dead processes have left, and reads the suspects.
func (c *planCrashes) countOnce(ctx context.Context) error {
	if !c.isCounted {
		if err := c.count(ctx); err != nil {
			return fmt.Errorf("count the crashes of plans: %w", err)
		}
		c.isCounted = true
	}
	if c.suspects != nil {
		return nil
	}
	var due []int64
	err := c.opt.DB.View(ctx, func(tx *outbox.Tx) (err error) {
		due, err = runs.In(tx).DueRunIDs()
		return err
	})
	if err != nil {
		return fmt.Errorf("list the due runs: %w", err)
	}
	c.suspects = map[int64]bool{}
	for _, id := range due {
		c.suspects[id] = true
	}
	return nil
}

func (c *planCrashes) count(ctx context.Context) error {
	var runIDs []int64
	for _, mark := range c.opt.Holder.LeftMarks() {
		if mark%planMarkStep == 0 {
			runIDs = append(runIDs, mark/planMarkStep)
		}
	}
	if len(runIDs) == 0 {
		return nil
	}
	c.opt.Log.Warn("a process has died while it planned these runs", "runs", runIDs)
	return c.opt.DB.Update(ctx, func(tx *outbox.Tx) error { return runs.In(tx).CountPlanCrashes(runIDs) })
}

// takeSuspect reports whether this is the first plan of a run that was due at the start.
func (c *planCrashes) takeSuspect(run int64) bool {
	isSuspect := c.suspects[run]
	delete(c.suspects, run)
	return isSuspect
}

func (c *planCrashes) mark(run int64) (unmark func()) {
	end := c.opt.Holder.Mark(run * planMarkStep)
	return func() { end(false) }
}
