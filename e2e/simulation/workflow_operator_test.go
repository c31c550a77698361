//go:build integration

package simulation

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"time"
)

// The operator of the workflows acts only on what a run says that it waits for, and asks the services before each act.

// listedRun is a run in the program's list.
type listedRun struct {
	ID         int
	Key        string `json:"idempotency_key"`
	State      string
	Workflow   string
	Incomplete bool
	Cancelled  bool
	Queued     bool
	WaitsFor   string `json:"waits_for"`
	WaitsStep  string `json:"waits_step"`
	WaitsItem  int    `json:"waits_item"`
	WaitsUndo  bool   `json:"waits_undo"`
}

func (l listedRun) isUnfinished() bool { return l.State == "running" || l.State == "rolling_back" }
func (l listedRun) waits() bool        { return l.WaitsFor != "" }

// listRuns also judges the runs that have ended since it was last called.
func (w *walk) listRuns() []listedRun {
	mayGoOn := w.withOpenPayments()
	all := those(items[listedRun](w.box, "/api/runs?"), func(l listedRun) bool {
		return !slices.Contains([]string{topUpWorkflow, bundleWorkflow, escrowWorkflow}, l.Workflow)
	})
	for _, l := range all {
		r := w.flows.byKey[l.Key]
		if !l.isUnfinished() && !r.judged && !slices.Contains(mayGoOn, r) {
			r.judged = true
			w.judgeRunEnd(r, l)
		}
	}
	return all
}

func (w *walk) seeToRuns() bool {
	w.pass(time.Second) // a run shows its next wait only once it has been planned after the last act
	waiting := those(w.listRuns(), listedRun.waits)
	for _, listed := range waiting {
		var l listedRun
		w.box.get(fmt.Sprint("/api/runs/", listed.ID), &l)
		if !l.waits() { // a crash during an earlier act has let time pass
			continue
		}
		r := w.flows.byKey[l.Key]
		ref := callRef{Step: l.WaitsStep, Item: l.WaitsItem, Undo: l.WaitsUndo}
		w.tellRun(r, "it is %s, and waits: %s, %v", l.State, l.WaitsFor, ref)
		w.counts.add("a run waits: " + l.WaitsFor)
		w.judgeWait(r, l, ref)
		switch l.WaitsFor {
		case "irreversible":
			r.acceptDoneSteps()
			w.actOnRun(r, "continue", fmt.Sprint("/api/runs/", l.ID), object{})
		case "late_pivot":
			r.wasResumed = true
			r.cancelledAt = time.Time{}
			w.actOnRun(r, "continue", fmt.Sprint("/api/runs/", l.ID), object{})
		case "catch_up": // which follows
		case "uncompensated":
			r.wasDismissed = true
			w.actOnRun(r, "dismiss", fmt.Sprint("/api/runs/", l.ID), object{})
		case "stalled": // it ends with its service's outage
		case "restored":
			w.decideAfterRestore(r, l)
		case "missing_result":
			w.supplyResult(r, l, ref)
		case "in_doubt":
			w.resolveStep(r, ref)
		case "parked", "refused":
			w.retryOrDiscardStep(r, ref)
		default:
			w.faultOfRun(r, needlessQuestion, "nothing in its world is a cause for that")
		}
	}
	return len(waiting) > 0
}

// acceptDoneSteps returns the steps that the operator had not accepted before.
func (r *flowRun) acceptDoneSteps() (added []*stepCall) {
	for _, c := range r.calls {
		if c.told && !c.accepted {
			c.accepted = true
			added = append(added, c)
		}
	}
	return added
}

// decideAfterRestore must cancel a run that the lost database has begun to compensate.
func (w *walk) decideAfterRestore(r *flowRun, l listedRun) {
	if !r.flow.hasUndo() && !r.mayDiffer {
		w.faultOfRun(r, needlessQuestion, "it has no undo, and waits after a restore")
	}
	r.isHeld = false
	mustCancel := r.undoSeen && l.State == "running"
	if mustCancel {
		w.counts.add("a restored run had been rolled back")
	}
	if mustCancel || w.chance(25) {
		if !w.cancelRun(r, l) {
			w.resolvePivots(r)
			w.cancelRun(r, l)
		}
		return
	}
	w.actOnRun(r, "continue", fmt.Sprint("/api/runs/", l.ID), object{})
}

// resolvePivots follows the advice of a cancellation that was refused after a restore.
func (w *walk) resolvePivots(r *flowRun) {
	for _, t := range items[ticket](w.box, "/api/tickets?aggregate_id="+r.key+"&") {
		var asked stepRequest
		check(json.Unmarshal([]byte(t.Payload), &asked))
		isOpen := t.onRail() || t.stopped()
		if !isOpen || !slices.Contains(r.pivots(), asked.callRef) {
			continue
		}
		c := r.calls[asked.callRef]
		c.told = c.hasHappened()
		a := w.box.post(fmt.Sprint("/api/tickets/", t.ID, "/resolve"), object{"happened": c.hasHappened(), "reason": "asked"})
		w.tellRun(r, "the operator resolves %v, which is %s: %d", asked.callRef, t.Status, a.status)
	}
}

// decideAllAfterRestore continues all runs that wait, or cancels all if the lost database has begun to compensate any.
// The operator relies on the program to skip a run whose rollback the replaced file knew.
func (w *walk) decideAllAfterRestore() {
	w.pass(time.Second)
	listed := w.listRuns()
	if len(listed) < len(w.flows.runs) { // a run that has not started yet would be decided unseen
		return
	}
	held := those(listed, func(l listedRun) bool { return l.WaitsFor == "restored" })
	act := "continue"
	if slices.ContainsFunc(held, func(l listedRun) bool {
		r := w.flows.byKey[l.Key]
		return l.State == "running" && r.undoSeen && !r.mustDiffer
	}) {
		act = "cancel"
	}
	for _, l := range held {
		r := w.flows.byKey[l.Key]
		w.tellRun(r, "the operator: %s all that wait after the restore", act)
		r.isHeld = act == "continue" && r.mustDiffer && l.State == "running"
		r.mayStop = r.mayStop || act == "cancel"
	}
	w.must(w.box.post("/api/runs/"+act, object{"restored": true}))
	w.counts.add("all restored runs get a person's " + act)
	for _, l := range those(w.listRuns(), func(l listedRun) bool { return l.WaitsFor == "restored" }) {
		r := w.flows.byKey[l.Key]
		r.isHeld = true
		switch {
		case act == "continue" && r.mayDiffer:
			w.counts.add("a restored run is left to its number")
		case act != "cancel" || !w.mayAwaitPivot(r):
			w.faultOfRun(r, refusesWork, "it still waits after the restore")
		}
	}
}

func (w *walk) supplyResult(r *flowRun, l listedRun, ref callRef) {
	c := r.calls[ref]
	if c == nil || !c.hasHappened() {
		w.faultOfRun(r, falselyDone, "it lacks the result of %v, which has not happened", ref)
		return
	}
	w.actOnRun(r, "supply", fmt.Sprint("/api/runs/", l.ID), object{"step": ref.Step, "item": ref.Item, "result": object{"id": c.id}})
}

func (w *walk) resolveStep(r *flowRun, ref callRef) {
	t, found := w.stoppedTicket(r, ref)
	if !found {
		return
	}
	path := fmt.Sprint("/api/tickets/", t.ID)
	c := r.calls[ref]
	c.told = c.hasHappened()
	w.actOnRun(r, "resolve", path, object{"happened": c.hasHappened(), "reason": "asked"})
}

// retryOrDiscardStep can have an undo's refusal fixed, and that of a step whose run can't be rolled back.
func (w *walk) retryOrDiscardStep(r *flowRun, ref callRef) {
	t, found := w.stoppedTicket(r, ref)
	if !found {
		return
	}
	path := fmt.Sprint("/api/tickets/", t.ID)
	c := r.calls[ref]
	if c.hasHappened() {
		w.faultOfRun(r, viewDiffers, "%v has happened, and is shown as a step that has not", ref)
		return
	}
	refusalStands := c.refused && !ref.Undo && r.flow.hasUndo() && !r.isPastPivot()
	// A restore holds a step that the replaced file had as rejected, and the manual says to discard it.
	isHeldByRestore := c.refused && !ref.Undo && r.hasReplacedFile && t.Status == "review"
	if refusalStands || w.chance(25) || isHeldByRestore {
		c.givenUp = true
		r.mayStop = r.mayStop || (!ref.Undo && !c.step.optional)
		w.actOnRun(r, "discard", path, object{"reason": "not wanted"})
		return
	}
	c.refused = false
	w.actOnRun(r, "retry", path, object{})
}

// stoppedTicket returns the ticket that a run waits for.
func (w *walk) stoppedTicket(r *flowRun, ref callRef) (_ ticket, found bool) {
	for _, t := range those(items[ticket](w.box, "/api/tickets?aggregate_id="+r.key+"&"), ticket.stopped) {
		var asked stepRequest
		check(json.Unmarshal([]byte(t.Payload), &asked))
		if asked.callRef == ref {
			w.tellRun(r, "  its ticket is %s: %s", t.Status, t.Detail)
			return t, true
		}
	}
	w.faultOfRun(r, viewDiffers, "it waits for %v, whose ticket has not stopped", ref)
	return ticket{}, false
}

// actOnRun expects the program to take an act that the run has asked for. Only a repeat after a crash may find it done.
func (w *walk) actOnRun(r *flowRun, act, path string, body object) {
	w.tellRun(r, "the operator: %s %v", act, body)
	a := w.box.post(path+"/"+act, body)
	if !a.taken() && !a.repeated {
		w.faultOfRun(r, refusesWork, "%s gets %v", act, a)
	}
	w.counts.add("a run gets a person's " + act)
}

// cancelSomeRun often strikes while steps are in flight.
func (w *walk) cancelSomeRun() bool {
	if w.chance(60) {
		w.startRunsInTrouble()
		w.pass(w.upTo(oneOf(w, time.Second, 10*time.Second)))
	}
	running := those(w.listRuns(), func(l listedRun) bool { return l.State == "running" })
	if len(running) == 0 {
		return false
	}
	l := oneOf(w, running...)
	return w.cancelRun(w.flows.byKey[l.Key], l)
}

// cancelByFilter cancels the runs of one workflow. A run that starts after the preview must go on.
func (w *walk) cancelByFilter() bool {
	f := w.startRun().flow
	w.pass(w.upTo(2 * time.Second))
	var preview, done struct {
		Runs      []listedRun
		Previewed string
	}
	a := w.box.post("/api/runs/cancel", object{"workflow": f.name, "preview": true})
	w.must(a)
	check(json.Unmarshal(a.body, &preview))
	if len(preview.Runs) == 0 {
		return false
	}
	w.startRunOf(f)
	w.pass(w.upTo(time.Second))

	for _, l := range preview.Runs {
		r := w.flows.byKey[l.Key]
		w.tellRun(r, "the operator cancels it by a filter")
		r.mayStop = true
		r.isHeld = false
	}
	a = w.box.post("/api/runs/cancel", object{"workflow": f.name, "previewed": preview.Previewed})
	if a.status == http.StatusConflict { // a pivot has gone out since the preview
		return true
	}
	w.must(a)
	check(json.Unmarshal(a.body, &done))
	for _, l := range done.Runs {
		w.flows.byKey[l.Key].noteCancelled()
		if l.State == "running" {
			w.faultOfRun(w.flows.byKey[l.Key], outOfTurn, "a filter ends it past its pivot")
		}
		w.counts.add("a run is cancelled by a filter")
	}
	return true
}

// cancelDuringOutage strikes while a step is in flight, or in doubt between two sends.
func (w *walk) cancelDuringOutage() bool {
	r := w.startRun()
	s := w.someServiceOf(r)
	c := r.calls[callRef{Step: s.name}]
	if c == nil {
		return false
	}
	s.flaky += oneOf(w, 1, 2, 5)
	for c.requests == 0 && time.Since(r.startedAt) < 30*time.Second {
		w.pass(200 * time.Millisecond)
	}
	for _, l := range w.listRuns() {
		if l.Key == r.key {
			return w.cancelRun(r, l)
		}
	}
	return false
}

// cancelRun reports whether the cancellation was accepted. It mostly confirms a preview, which may be outdated by then.
func (w *walk) cancelRun(r *flowRun, l listedRun) bool {
	path := fmt.Sprint("/api/runs/", l.ID)
	var preview struct {
		DoneSteps []string `json:"done_steps"`
	}
	if w.chance(70) {
		w.box.get(path, &preview)
	}
	body := object{}
	var shown []*stepCall
	if preview.DoneSteps != nil {
		body["done_steps"] = preview.DoneSteps
		shown = r.acceptDoneSteps()
		if l.WaitsFor != "restored" && w.chance(30) {
			w.pass(w.upTo(6 * time.Second))
		}
	}
	r.mayStop = true
	r.isHeld = false
	w.tellRun(r, "the operator cancels it: %v", body)
	a := w.box.post(path+"/cancel", body)
	if a.taken() || a.repeated { // a repeat after a crash may find it done
		r.isCancelledUnseen = preview.DoneSteps == nil
	} else {
		for _, c := range shown {
			c.accepted = false
		}
	}
	if a.taken() {
		r.noteCancelled()
		w.counts.add("a run gets a person's cancel")
		return true
	}
	w.tellRun(r, "  that gets %v", a)
	var now struct {
		listedRun
		DoneSteps []string `json:"done_steps"`
	}
	w.box.get(path, &now)
	r.isHeld = now.WaitsFor == "restored"
	isOutdated := preview.DoneSteps != nil && now.DoneSteps != nil && !slices.Equal(now.DoneSteps, preview.DoneSteps)
	hasStopped := now.State != "running" || now.Cancelled
	switch {
	case a.status == http.StatusConflict && hasStopped:
	case a.status == http.StatusConflict && isOutdated:
		w.counts.add("an outdated cancellation is refused")
	case a.status == http.StatusConflict && w.mayAwaitPivot(r):
		w.counts.add("a cancellation is refused at a pivot")
	default:
		w.faultOfRun(r, refusesWork, "the cancellation gets %v", a)
	}
	return false
}

// mayAwaitPivot allows for a send that is in doubt after a crash or a restore, although its service has never seen it.
func (w *walk) mayAwaitPivot(r *flowRun) bool {
	mayBeUnseen := r.wasRestored || w.hasCrashedDuring(r)
	return slices.ContainsFunc(r.pivots(), func(ref callRef) bool { return r.calls[ref].requests > 0 || mayBeUnseen })
}
