package workflow

import (
	"encoding/json"
	"slices"
)

// Acts reports whether a done ticket of the step leaves anything behind. A GET does not, nor does a signal that only wakes.
func (s Step) Acts() bool { return !s.ReadOnly && !s.OnlyWakes }

// StaysDone names the steps with a ticket that has taken effect and is not compensated, in the order of the definition. That
// includes a step whose child has ended halfway.
func (d Definition) StaysDone(tickets []Ticket) (names []string) {
	isUndone := map[Ref]bool{}
	for _, t := range tickets {
		if t.Undo && t.hasHappened() {
			isUndone[Ref{Step: t.Step, Item: t.Item}] = true
		}
	}
	stays := map[string]bool{}
	for _, t := range tickets {
		hasEffect := t.hasHappened() || t.Child == ChildLeftSteps || t.Child == ChildFailed
		if hasEffect && !t.Undo && !isUndone[t.Ref] {
			stays[t.Step] = true
		}
	}
	for _, s := range d.Steps {
		if stays[s.Name] && s.Acts() {
			names = append(names, s.Name)
		}
	}
	return names
}

// staysDoneMember is the last member of an EndTicket's payload with its comma, or "" if the run has completed or no step stays done.
func (p *planner) staysDoneMember() string {
	if p.plan.State == Completed {
		return ""
	}
	var tickets []Ticket
	for _, ofStep := range p.tickets { // unlike the run's, these have the signals that this plan has taken
		tickets = append(tickets, ofStep...)
	}
	for _, undo := range p.undos {
		tickets = append(tickets, undo)
	}
	names := p.workflow.definition.StaysDone(tickets)
	if len(names) == 0 {
		return ""
	}
	list, _ := json.Marshal(names) // texts always can be
	return `,"stays_done":` + string(list)
}

// reportUncompensated calls an operator to a run that ends with money or goods out.
func (p *planner) reportUncompensated() {
	if !p.plan.State.Ended() || p.isLeftToParent() {
		return
	}
	t, found := p.pivotOfUnseenFailure()
	if !found {
		t, found = p.doneAfterCancellation()
	}
	if !found {
		t, found = p.undecidedChild()
	}
	if found {
		p.wait(Wait{Cause: WaitsUncompensated, Ref: t.Ref})
	}
}

// isLeftToParent reports whether the parent of an ended child compensates it, uses it, or asks an operator about it.
func (p *planner) isLeftToParent() bool {
	parent := p.run.Parent
	switch {
	case parent == nil:
		return false
	case p.plan.Outcome == ChildFailed: // a tree that an operator has ended asks about no child
		return !p.run.Ending
	case parent.CoversLateSteps:
		return true
	case p.plan.State != Completed:
		return false
	case parent.IsStopping:
		return parent.Step.coversChild()
	}
	return p.run.PastDeadline // it is merely late
}

// pivotOfUnseenFailure returns a done pivot of a run that has failed, unless an operator has chosen that end.
func (p *planner) pivotOfUnseenFailure() (pivot Ticket, found bool) {
	if p.plan.State != Failed {
		return Ticket{}, false
	}
	isNews := func(s *step, t Ticket) bool {
		isDonePivot := s.Pivot && t.Status == Done
		failsRun := !p.run.Ending && !s.Optional && (t.hasFailed() || t.Verdict == Fails)
		return !t.Known && (isDonePivot || failsRun)
	}
	pivot, isPastPivot := p.pivotTicket(Done)
	return pivot, isPastPivot && p.hasTicket(isNews)
}

// doneAfterCancellation returns the first ticket of a required step without an undo that a cancellation came too late to stop. By
// putting a step before a pivot, or by making it at-least-once, the user has said that it does no harm.
func (p *planner) doneAfterCancellation() (late Ticket, found bool) {
	if !p.run.Cancelled && !p.run.CancelledLate { // a plan that begins the rollback has only steps from before
		return Ticket{}, false
	}
	for _, s := range p.workflow.steps {
		isHarmless := s.Signal != "" || p.run.AtLeastOnce[s.Effect] || p.precedesUnreachedPivot(s)
		if isHarmless {
			continue
		}
		for _, t := range p.tickets[s.Name] {
			if t.hasHappened() && s.staysDone(t) && !t.Known {
				return t, true
			}
		}
	}
	return Ticket{}, false
}

func (p *planner) precedesUnreachedPivot(s *step) bool {
	return slices.ContainsFunc(p.workflow.steps, func(pivot *step) bool { return pivot.Pivot && pivot.dependsOn(s) && !p.hasEnded(pivot) })
}

// undecidedChild returns a child that has failed and left the question to this run, which an operator has then ended. It also returns
// one that is partly lost.
func (p *planner) undecidedChild() (child Ticket, found bool) {
	for _, t := range p.run.Tickets {
		isUndecided := t.Child == ChildFailed && t.Status == InDoubt
		if (isUndecided || t.isPartlyLost()) && !t.Known {
			return t, true
		}
	}
	return Ticket{}, false
}

// isPartlyLost reports whether a completed child has lost some of its steps, while others stand.
func (t Ticket) isPartlyLost() bool { return t.IsLost && t.Child == ChildLeftSteps }
