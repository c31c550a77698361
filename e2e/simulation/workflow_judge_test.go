//go:build integration

package simulation

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// The judge of the workflows counts at the services, whose records outlive every restore.

func (w *walk) tellRun(r *flowRun, format string, args ...any) {
	line := stamp()[:18] + "  " + fmt.Sprintf(format, args...)
	r.story = append(r.story, line)
	fmt.Fprintln(w.history, "story", r.key, line)
}

// faultOfRun is breaks for a run, with its story. Only the first counts, since all else may follow from it.
func (w *walk) faultOfRun(r *flowRun, broken rule, format string, args ...any) {
	if r.faulty {
		return
	}
	r.faulty = true
	w.breaks(broken, "%s: %s\n%s", r.key, fmt.Sprintf(format, args...), strings.Join(r.story, "\n"))
}

// refs lists the tickets that a step has in this run.
func (r *flowRun) refs(s *flowStep) (all []callRef) {
	for item := range r.width(s) {
		all = append(all, callRef{Step: s.name, Item: item})
	}
	return all
}

func (r *flowRun) undoOf(ref callRef) *stepCall {
	ref.Undo = true
	return r.calls[ref]
}

// pivots is empty if the run has no pivot, or skips it.
func (r *flowRun) pivots() (all []callRef) {
	for _, s := range r.flow.steps {
		if s.isPivot {
			all = append(all, r.refs(s)...)
		}
	}
	return all
}

func (r *flowRun) isPastPivot() bool {
	return slices.ContainsFunc(r.pivots(), func(ref callRef) bool { return r.calls[ref].hasHappened() })
}

func (c *stepCall) isIrreversible() bool {
	return c.hasHappened() && !c.step.hasUndo && !c.step.optional
}

// hasFailedStep reports whether a failure may have begun the run's rollback.
func (r *flowRun) hasFailedStep() bool {
	for ref, c := range r.calls {
		if !ref.Undo && !c.step.optional && (c.givenUp || (c.refused && c.requests > 0)) {
			return true
		}
	}
	return false
}

func (w *walk) hasCrashedDuring(r *flowRun) bool {
	return len(w.lapses) > 0 && w.lapses[len(w.lapses)-1].After(r.startedAt)
}

// judgeWait objects to a wait for the operator that the evidence has made needless.
func (w *walk) judgeWait(r *flowRun, l listedRun, ref callRef) {
	c := r.calls[ref]
	isNeedless := false
	switch l.WaitsFor {
	case "in_doubt":
		// A crash can lose the rejection, or the proof that the key is still remembered.
		isDisproved := c.disproved && !r.wasRestored && !w.hasCrashedDuring(r)
		isAbandoned := l.State == "rolling_back" && c.step.mayBeAbandoned()
		isNeedless = isDisproved || isAbandoned
	case "refused":
		mustRollBack := r.flow.hasUndo() && !r.isPastPivot()
		isNeedless = !ref.Undo && (c.step.optional || mustRollBack)
	case "irreversible":
		isHarmless := c.step.atLeastOnce && !l.Cancelled
		isNeedless = !c.isIrreversible() || isHarmless || len(r.pivots()) > 0
	case "stalled":
		isNeedless = time.Since(r.startedAt) < time.Hour
	case "catch_up":
		isNeedless = r.payment() == nil || !r.wasRestored
	case "late_pivot": // only a restore can hide a pivot's send from a cancellation
		isNeedless = !r.isPastPivot() || !r.wasRestored
	}
	if isNeedless {
		w.faultOfRun(r, needlessQuestion, "the evidence leaves no reason to wait for %v: %s", ref, l.WaitsFor)
	}
}

// judgeStepRequest is called as any request of a step or an undo arrives.
func (w *walk) judgeStepRequest(r *flowRun, asked stepRequest) {
	if r.isHeld {
		w.faultOfRun(r, outOfTurn, "%v is sent after a restore, without a person's word", asked.callRef)
	}
	if asked.Undo {
		w.judgeUndoRequest(r, asked)
		r.undoSeen = true
		return
	}
	c := r.calls[asked.callRef]
	for _, parent := range c.step.after {
		for _, ref := range r.refs(parent) {
			before := r.calls[ref]
			if !before.told && !parent.optional {
				w.faultOfRun(r, outOfTurn, "%v is sent before %v is known to have happened", asked.callRef, ref)
			}
			if before.hasHappened() && time.Since(before.happenedAt) < c.step.delay-time.Millisecond {
				w.faultOfRun(r, outOfTurn, "%v is sent before its delay is over", asked.callRef)
			}
		}
	}

	// After a crash, a send may be in doubt although its service has never seen it. A rollback repeats that one.
	wasCancelled := !r.cancelledAt.IsZero() && time.Since(r.cancelledAt) > time.Second
	if wasCancelled && c.requests == 0 && !w.hasCrashedDuring(r) {
		w.faultOfRun(r, outOfTurn, "%v is first sent after the run was cancelled", asked.callRef)
	}
	if wasCancelled && c.step.isBeyondRecall() {
		w.faultOfRun(r, outOfTurn, "%v is sent after the run was cancelled, and can't be taken back", asked.callRef)
	}
	if wasCancelled && c.step.mayBeAbandoned() {
		w.faultOfRun(r, outOfTurn, "%v is sent after the run was cancelled, although its outcome changes nothing", asked.callRef)
	}
}

func (w *walk) judgeUndoRequest(r *flowRun, asked stepRequest) {
	r.noteExpiry()
	done := r.calls[callRef{Step: asked.Step, Item: asked.Item}]
	switch {
	case r.isPastPivot():
		w.faultOfRun(r, wronglyCompensated, "%v is sent behind a done pivot", asked.callRef)
	case !r.mayStop:
		w.faultOfRun(r, wronglyCompensated, "%v is sent, and nothing has failed", asked.callRef)
	case !done.hasHappened():
		w.faultOfRun(r, wronglyCompensated, "%v is sent, and that step has not happened", asked.callRef)
	case !done.told:
		w.faultOfRun(r, wronglyCompensated, "%v is sent, and that step is in doubt", asked.callRef)
	case !slices.Equal(asked.IDs, []string{done.id}):
		w.faultOfRun(r, wrongResult, "%v names %q, and that step has returned %s", asked.callRef, asked.IDs, done.id)
	}
	for _, s := range r.flow.steps {
		for _, ref := range r.refs(s) {
			c := r.calls[ref]
			isHarmless := s.atLeastOnce && r.hasFailedStep()
			if c.isIrreversible() && !c.accepted && !isHarmless && !done.step.dependsOn(s) {
				w.faultOfRun(r, wronglyCompensated, "%v silently undoes the basis of %v", asked.callRef, ref)
			}
			if c.hasHappened() && !c.told && !s.mayBeAbandoned() {
				w.faultOfRun(r, wronglyCompensated, "%v is sent while %v is in doubt", asked.callRef, ref)
			}
			isLatePayment := s.awaitsSignal && !r.isPaidInTime
			if !s.hasUndo || !s.dependsOn(done.step) || !c.hasHappened() || isLatePayment {
				continue
			}
			undo := r.undoOf(ref)
			if !undo.told && !undo.givenUp {
				w.faultOfRun(r, outOfTurn, "%v is sent before the undo of %v has ended", asked.callRef, ref)
			}
		}
	}
}

// judgeStepEffect is called just before a service carries a request out.
func (w *walk) judgeStepEffect(r *flowRun, asked stepRequest, key string) {
	c := r.calls[asked.callRef]
	if c.hasHappened() {
		w.faultOfRun(r, doubled, "%v has happened under %s, and happens again under %s", asked.callRef, c.key, key)
	}
	if asked.Undo {
		w.counts.add("a step is compensated")
		return
	}
	if r.undoSeen {
		w.faultOfRun(r, outOfTurn, "%v happens after the run's compensation has begun", asked.callRef)
	}
	var ids []string
	for _, parent := range c.step.after {
		for _, ref := range r.refs(parent) {
			if r.calls[ref].hasHappened() {
				ids = append(ids, r.calls[ref].id)
			}
		}
	}
	if !slices.Equal(asked.IDs, ids) {
		w.faultOfRun(r, wrongResult, "%v names %q, and the steps before it have returned %q", asked.callRef, asked.IDs, ids)
	}
}

// judgeRunEnd holds a run's final state against the services' records.
func (w *walk) judgeRunEnd(r *flowRun, l listedRun) {
	w.counts.add("a run's end is judged: " + l.State)
	w.judgeCallToOperator(r, l)
	if l.State == "completed" {
		w.judgeCompleted(r)
		return
	}
	r.noteExpiry()
	if !r.mayStop {
		w.faultOfRun(r, lostAcknowledged, "it is %s, and nothing has failed", l.State)
	}
	if r.isPastPivot() {
		if l.State != "failed" {
			w.faultOfRun(r, viewDiffers, "it is %s behind a done pivot", l.State)
		}
		return
	}
	lacksUndo := false
	for _, s := range those(r.flow.steps, func(s *flowStep) bool { return s.hasUndo }) {
		for _, ref := range r.refs(s) {
			if !r.calls[ref].hasHappened() || r.undoOf(ref).hasHappened() {
				continue
			}
			lacksUndo = true
			if !r.undoOf(ref).givenUp {
				w.faultOfRun(r, notCompensated, "it is %s, and %v stands", l.State, ref)
			}
		}
	}
	if l.Incomplete != lacksUndo {
		w.faultOfRun(r, viewDiffers, "it is %s with incomplete = %v", l.State, l.Incomplete)
	}
}

func (w *walk) judgeCompleted(r *flowRun) {
	if r.undoSeen {
		w.faultOfRun(r, wronglyCompensated, "it is completed after an undo")
	}
	for _, s := range r.flow.steps {
		for _, ref := range r.refs(s) {
			c := r.calls[ref]
			mayLack := s.optional && (c.refused || c.givenUp || r.wasResumed)
			if !c.hasHappened() && !mayLack {
				w.faultOfRun(r, falselyDone, "it is completed without %v", ref)
			}
		}
	}
}

// runsAlert is the cause of the alert for runs that wait.
const runsAlert = "runs wait for a person"

// calmRuns ends the faults. Every run must then end, or say what it waits for and ring the pager. It reports whether any waits.
func (w *walk) calmRuns() (anyWaits bool) {
	for _, s := range w.flows.services {
		s.flaky = 0
	}
	w.box.heal()
	w.pass(time.Second) // a late payment may take a run up again
	for began := time.Now(); ; w.pass(30 * time.Second) {
		listed := w.listRuns()
		silent := those(listed, func(l listedRun) bool { return l.isUnfinished() && !l.waits() })
		anyWaits = slices.ContainsFunc(listed, listedRun.waits)
		isUntold := anyWaits && !w.pager.ringing[runsAlert]
		allStarted := len(listed) == len(w.flows.runs)
		switch {
		case len(silent) == 0 && allStarted && !isUntold:
			return anyWaits
		case time.Since(began) < alertWithin:
		case len(silent) > 0:
			w.faultOfRun(w.flows.byKey[silent[0].Key], neverEnds, "it is %s, and waits for nobody", silent[0].State)
			panic(halt{})
		case !allStarted:
			w.giveUpRun(lostAcknowledged, "%d runs were added, and %d are listed", len(w.flows.runs), len(listed))
		default:
			w.giveUpRun(neverEnds, "runs wait, and these alerts stand: %v", w.pager.ringing)
		}
	}
}

// sqlStoredSteps gives one word for each ticket of a run.
const sqlStoredSteps = `SELECT run_key || ',' || step || ',' || item || ',' || undo || ',' || status || ',' || coalesce(result ->> 'id', '') AS step
FROM run_steps_v WHERE ticket_id IS NOT NULL AND run_key IN ('%s')`

// judgeStoredSteps compares the view run_steps_v with the services' records, once all runs have ended.
func (w *walk) judgeStoredSteps() {
	for some := range slices.Chunk(w.flows.runs, 20) {
		var keys []string
		for _, r := range some {
			keys = append(keys, r.key)
		}
		shownDone := map[*stepCall]bool{}
		for _, word := range strings.Fields(w.box.mustRun("sql", fmt.Sprintf(sqlStoredSteps, strings.Join(keys, "', '")))) {
			columns := strings.Split(word, ",")
			if len(columns) != 6 { // the heading
				continue
			}
			r, status, id := w.flows.byKey[columns[0]], columns[4], columns[5]
			ref := callRef{Step: columns[1], Item: int(columns[2][0] - '0'), Undo: columns[3] == "1"}
			c := r.calls[ref]
			shownDone[c] = status == "done"
			if status != "done" && status != "discarded" {
				w.faultOfRun(r, neverEnds, "it has ended, and %v is %s", ref, status)
			}
			if id != "" && id != c.id {
				w.faultOfRun(r, wrongResult, "%v is shown with the result %s", ref, id)
			}
		}
		for _, r := range some {
			w.judgeDoneSteps(r, shownDone)
		}
	}
}

func (w *walk) judgeDoneSteps(r *flowRun, shownDone map[*stepCall]bool) {
	for _, s := range r.flow.steps {
		for _, ref := range r.refs(s) {
			for _, c := range []*stepCall{r.calls[ref], r.undoOf(ref)} {
				if c == nil || shownDone[c] == c.hasHappened() {
					continue
				}
				isAbandoned := c.hasHappened() && s.mayBeAbandoned() && r.mayStop
				if !isAbandoned {
					w.faultOfRun(r, viewDiffers, "%v or its undo has the result %q at its service, and done is %v", ref, c.id, shownDone[c])
				}
			}
		}
	}
}
