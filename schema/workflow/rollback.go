package workflow

import (
	"context"
	"slices"
)

// rollBack first brings every step to a known end, and only then compensates those that have happened.
func (p *planner) rollBack(ctx context.Context) {
	p.plan.State = RollingBack
	if !p.stopSteps(ctx) {
		return
	}
	if !p.compensate(ctx) {
		return
	}
	p.plan.State = RolledBack
	if p.run.Cancelled {
		p.plan.State = Cancelled
	}
}

// stopSteps withdraws the steps that have not happened, and reports whether the outcome of all is final. A ticket that
// this plan discards is not final yet, since a relay may claim it first.
func (p *planner) stopSteps(ctx context.Context) (allFinal bool) {
	allFinal = true
	for _, s := range p.workflow.steps {
		for _, t := range p.tickets[s.Name] {
			switch t.Status {
			case Unsent, Parked, Refused:
				p.plan.Discard = append(p.plan.Discard, t)
				allFinal = false
			case InDoubt:
				p.waitForTicket(t)
				allFinal = false
			case InFlight:
				allFinal = false
			}
		}
		// The lost database may have sent this step. Its tickets are added in doubt, to be looked up and never to be sent.
		if p.run.UnplannedInDoubt && p.isReady(s) {
			p.start(ctx, s)
			needsNoTicket := p.hasEnded(s)
			allFinal = allFinal && needsNoTicket
		}
	}
	return allFinal
}

// compensate undoes the steps from the last to the first, and reports whether all undos have ended.
func (p *planner) compensate(ctx context.Context) (allEnded bool) {
	allEnded = true
	mustWait := map[*step]bool{} // for the undo of a step that depended on it
	for _, s := range slices.Backward(p.workflow.steps) {
		if s.Undo == "" {
			continue
		}
		if p.undo(ctx, s, mustWait[s]) {
			continue
		}
		allEnded = false
		for _, ancestor := range s.ancestors {
			mustWait[ancestor] = true
		}
	}
	return allEnded
}

// undo adds the missing undos of a step unless they must wait, and reports whether it is fully compensated.
func (p *planner) undo(ctx context.Context, s *step, mustWait bool) (hasEnded bool) {
	hasEnded = true
	var lacking []Ticket
	for _, t := range p.tickets[s.Name] {
		if !t.hasHappened() {
			continue
		}
		undo, exists := p.undos[Ref{Step: t.Step, Item: t.Item, Undo: true}]
		switch {
		case !exists:
			lacking = append(lacking, t)
			hasEnded = false
		case undo.hasHappened():
		case undo.Status == Discarded:
			p.plan.Incomplete = true
		case undo.needsPerson():
			p.waitForTicket(undo)
			hasEnded = false
		default:
			hasEnded = false
		}
	}
	if len(lacking) > 0 && !mustWait {
		p.addUndos(ctx, s, lacking)
	}
	return hasEnded
}

// addUndos adds the undo of each ticket for which it can. One that lacks its result holds up no other.
func (p *planner) addUndos(ctx context.Context, s *step, tickets []Ticket) {
	if !p.run.Effects[s.Undo] {
		p.wait(Wait{Cause: WaitsNoEffect, Ref: Ref{Step: s.Name, Undo: true}, Detail: s.Undo})
		return
	}
	scope, wait := p.scope(s, s.undoPayload)
	if wait != nil {
		p.wait(*wait)
		return
	}
	room := maxStepBytes
	for _, t := range tickets {
		payload, wait := undoPayload(ctx, s, scope, t, &room)
		undo := NewTicket{Ref: Ref{Step: t.Step, Item: t.Item, Undo: true}, Effect: s.Undo, Payload: payload}
		if wait == nil {
			wait = p.checkPayload(undo)
		}
		if wait == nil {
			p.plan.Add = append(p.plan.Add, undo)
			continue
		}
		p.wait(*wait)
		if wait.Cause == WaitsExpression { // it may never end, for any of a thousand elements
			return
		}
	}
}
