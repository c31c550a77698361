package workflow

import (
	"context"
	"slices"
)

// endWithoutRollback brings every ticket to a known end, and leaves the done steps as they are.
func (p *planner) endWithoutRollback(ctx context.Context) {
	undosAreFinal := p.withdrawUndos()
	stepsAreFinal := p.stopSteps(ctx)
	p.plan.State = Running
	if undosAreFinal && stepsAreFinal && !p.isDiscarding() {
		p.plan.State = Failed
	}
}

// isDiscarding keeps a run from ending as failed. A relay may claim such a ticket first, and a failed run is never planned again.
func (p *planner) isDiscarding() bool { return len(p.plan.Discard) > 0 || len(p.plan.Abandon) > 0 }

// withdrawStep is withdraw for the tickets of a step.
func (p *planner) withdrawStep(s *step) (allFinal bool) {
	allFinal = true
	mayAbandon := p.mayAbandon(s)
	for _, t := range p.tickets[s.Name] {
		isUnknown := t.Status == InFlight || t.Status == InDoubt
		if isUnknown && mayAbandon {
			p.plan.Abandon = append(p.plan.Abandon, t)
			allFinal = false
		} else if !p.withdraw(t) {
			allFinal = false
		}
	}
	return allFinal
}

// withdrawUndos is withdraw for all undos of the run.
func (p *planner) withdrawUndos() (allFinal bool) {
	allFinal = true
	for _, t := range p.run.Tickets {
		if t.Undo && !p.withdraw(t) {
			allFinal = false
		}
	}
	return allFinal
}

// withdraw discards a ticket that has not happened, and reports whether its outcome is final. A ticket that this plan
// discards is not final yet, since a relay may claim it first.
func (p *planner) withdraw(t Ticket) (isFinal bool) {
	// A late success may have resumed a child that was discarded. A run that compensates nothing needs no decision on a failed one.
	switch {
	case t.Child == ChildRuns:
		return false
	case t.Child == ChildWaits:
		p.waitForTicket(t)
		return false
	case t.Child == ChildFailed && p.run.Ending:
		return true
	}
	switch t.Status {
	case Unsent, Parked, Refused:
		p.plan.Discard = append(p.plan.Discard, t)
		return false
	case InDoubt:
		p.waitForTicket(t)
		return false
	case InFlight:
		p.awaitOutcome(t)
		return false
	}
	return true
}

// awaitOutcome is for a ticket in flight that holds up a stopped run. Its service may answer "later" or "pending" for days, and
// nothing is compensated meanwhile.
func (p *planner) awaitOutcome(t Ticket) {
	p.plan.AwaitsOutcome = true
	if p.run.Stalled {
		p.wait(Wait{Cause: WaitsStalled, Ref: t.Ref})
	}
}

// mayAbandon reports whether no outcome of a step can change what is compensated, and its effect asks no operator about a
// send in doubt. After a restore the outcome also tells whether a lost database can have sent the steps behind it.
func (p *planner) mayAbandon(s *step) bool {
	if !s.Optional || s.Undo != "" || !p.run.AtLeastOnce[s.Effect] {
		return false
	}
	return !p.hidesLostSteps(s)
}

// hidesLostSteps reports whether a lost database may have sent steps behind s, also those of the run's parent.
func (p *planner) hidesLostSteps(s *step) bool {
	if !p.run.UnplannedInDoubt {
		return false
	}
	return p.run.Parent != nil || slices.ContainsFunc(p.workflow.steps, func(other *step) bool { return other.dependsOn(s) })
}
