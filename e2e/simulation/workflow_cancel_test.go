//go:build integration

package simulation

import (
	"slices"
	"time"
)

// What a cancellation must stop, and which ends must call the operator.

// cancelBehindSignals has a step fall due during a pause, after its run's cancellation was committed behind other runs' signals.
func (w *walk) cancelBehindSignals() bool {
	r := w.startRun()
	w.pass(w.upTo(5 * time.Second))
	w.must(w.box.post("/api/relay/pause", object{}))
	for range 70 {
		key := w.newID("stray-")
		w.addForRun("comanda.signal", key, object{"run": key, "signal": "paid"})
	}
	w.commitCancel(r)
	w.pass(25 * time.Second)
	w.must(w.box.post("/api/relay/resume", object{}))
	return true
}

// commitCancel adds a comanda.cancel ticket, which counts from its commit on unless the run has reached its pivot.
func (w *walk) commitCancel(r *flowRun) (key string) {
	r.hasCancelTicket = true
	r.mayStop = true
	w.tellRun(r, "the application cancels it")
	key = w.newID("cancel-")
	w.addForRun("comanda.cancel", key, object{"run": r.key})
	r.noteCancelled()
	w.pass(time.Second) // a pivot that had begun has now arrived
	if w.mayAwaitPivot(r) {
		r.cancelledAt = time.Time{}
	}
	return key
}

func (r *flowRun) noteCancelled() {
	r.cancelledAt = time.Now()
	for _, c := range r.calls {
		c.wasOpen = !c.told
	}
}

// isBeyondRecall reports whether a cancelled run must not send the step again, and must tell of it if it happens.
func (s *flowStep) isBeyondRecall() bool {
	return !s.optional && !s.hasUndo && !s.isPivot && !s.atLeastOnce
}

// judgeCallToOperator counts both errors: an end that leaves work standing in silence, and a call without need.
func (w *walk) judgeCallToOperator(r *flowRun, l listedRun) {
	isCancelled := l.Cancelled || (r.hasCancelTicket && l.State == "rolled_back")
	var isLate, mayBeLate bool
	for _, c := range r.calls {
		if !isCancelled || !c.hasHappened() || !c.step.isBeyondRecall() {
			continue
		}
		isLate = isLate || (c.wasOpen && !c.accepted && !r.cancelledAt.IsZero())
		mayBeLate = mayBeLate || !w.wasDoneBeforeCancel(r, c)
	}
	hasFailedPastPivot := l.State == "failed" && r.isPastPivot()
	isChosenEnd := (l.Cancelled && (!r.isCancelledUnseen || r.wasRestored)) || r.wasResumed
	mustCall := isLate || (hasFailedPastPivot && !isChosenEnd)
	// Only after a restore does the operator end runs past their pivots in bulk.
	mayCall := mayBeLate || (hasFailedPastPivot && (!l.Cancelled || r.isCancelledUnseen || r.wasRestored || !w.sawPivots(r)))
	switch {
	case l.waits() && (l.WaitsFor != "uncompensated" || !mayCall):
		w.faultOfRun(r, needlessQuestion, "it is %s, and waits: %s", l.State, l.WaitsFor)
	case !l.waits() && mustCall && !r.wasDismissed:
		w.faultOfRun(r, notCompensated, "it is %s with steps that stay done, and calls no operator", l.State)
	}
}

// wasDoneBeforeCancel is false where the program may have lost the response, or not yet have stored it.
func (w *walk) wasDoneBeforeCancel(r *flowRun, c *stepCall) bool {
	isStored := !c.confirmedAt.IsZero() && c.confirmedAt.Add(time.Second).Before(r.cancelledAt)
	return isStored && !r.wasRestored && !w.hasCrashedDuring(r)
}

func (w *walk) sawPivots(r *flowRun) bool {
	return !slices.ContainsFunc(r.pivots(), func(ref callRef) bool {
		return r.calls[ref].hasHappened() && !w.wasDoneBeforeCancel(r, r.calls[ref])
	})
}
