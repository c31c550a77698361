package transition

import (
	"context"
	"time"

	"comanda/store/runs"
)

// Store commits the planner's plans of one workflow. With mayBegin their steps may begin with them, so the caller must have read the
// application's table for those of NeedsAppDB. Its errors are those of runs.Tx.StoreTransitions.
func (e *Engine) Store(planned []runs.PlannedRun, mayBegin bool) error {
	var loop context.Context
	if mayBegin {
		loop = e.enter()
	}
	if loop != nil {
		defer e.entered.Done()
	}
	var all []*transition
	var calls []<-chan struct{}
	for _, one := range planned {
		hasFailed := e.cache.takeFailure(one.ID)
		if loop != nil && !hasFailed && e.poolOfCall(one) != nil {
			r := newRun(one.Run.Key)
			e.cache.keep(r, one.DueRun, true, &one.Plan)
			calls = append(calls, e.goOn(loop, r))
			continue
		}
		t := &transition{Transition: runs.Planned(one)}
		if loop != nil {
			e.offer(t, Step{})
		}
		all = append(all, t)
	}
	return e.commitBatch(loop, all, calls)
}

// commitBatch writes transitions of the planner in a transaction of their own. loop is nil if no run is to be kept.
func (e *Engine) commitBatch(loop context.Context, all []*transition, calls []<-chan struct{}) (err error) {
	if len(all) > 0 {
		err = e.write(all)
	}
	for _, t := range all {
		err := t.errorOf(err)
		if loop == nil && err == nil {
			e.relay.Committed(t.Transition)
		}
		if loop == nil || err != nil { // the planner has its own backoff
			t.send(err)
			continue
		}
		if goneOn := e.follow(loop, newRun(t.Run.Key), t, nil); goneOn != nil {
			calls = append(calls, goneOn)
		}
	}
	awaitCalls(calls)
	return err
}

// awaitCalls keeps the planner from starting more calls than the writer can take. Those that have not begun by then go to their lanes.
func awaitCalls(calls []<-chan struct{}) {
	if len(calls) == 0 {
		return
	}
	timeout := time.After(beginCallWithin)
	for _, done := range calls {
		select {
		case <-done:
		case <-timeout:
			return
		}
	}
}
