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
	if p.completeInstead(ctx) {
		return
	}
	if p.lacksFactsOfTree() || !p.compensate(ctx) {
		return
	}
	switch {
	case p.isCancelled():
		p.plan.State = Cancelled
	case p.workflow.hasUndo:
		p.plan.State = RolledBack
	case !p.isDiscarding():
		p.plan.State = Failed
	}
}

// isCancelled is false for a request that came after a failure had begun the rollback.
func (p *planner) isCancelled() bool {
	return p.run.Cancelled || (p.run.CancelRequested && !p.run.RollingBack)
}

// stopSteps withdraws the steps that have not happened, and reports whether every outcome that matters is final.
func (p *planner) stopSteps(ctx context.Context) (allFinal bool) {
	p.isStopping = true
	allFinal = true
	for _, s := range p.workflow.steps {
		if s.Signal != "" {
			isFinal := p.stopWaiting(ctx, s)
			allFinal = allFinal && isFinal
			continue
		}
		isFinal := p.withdrawStep(s)
		if p.mayAbandon(s) {
			continue
		}
		allFinal = allFinal && isFinal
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
	p.takeSignalsToUndo(ctx)
	mustWait := p.askAboutIrreversibleSteps() // for an operator, or for the undo of a step that depended on it
	allEnded = len(mustWait) == 0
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
	p.refreshUndos(ctx, s) // first, since a failing expression says more than the rejection that it was to fix
	hasEnded = true
	var lacking []Ticket
	for _, t := range p.tickets[s.Name] {
		undo, exists := p.undos[Ref{Step: t.Step, Item: t.Item, Undo: true}]
		if t.IsLost && exists { // it was planned before the loss was found
			isFinal := p.withdraw(undo)
			hasEnded = hasEnded && isFinal
		}
		if t.isPartlyLost() {
			p.plan.Incomplete = true
		}
		if !t.hasHappened() {
			continue
		}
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
		case undo.IsBlocked:
			p.wait(Wait{Cause: WaitsBlocked, Ref: undo.Ref})
			hasEnded = false
		default:
			hasEnded = false
		}
	}
	if len(lacking) > 0 && !mustWait {
		p.buildUndos(ctx, s, lacking, &p.plan.Add)
	}
	return hasEnded
}

// buildUndos appends the undo of each ticket for which it can to a list of the plan. One that lacks its result holds up no other.
func (p *planner) buildUndos(ctx context.Context, s *step, tickets []Ticket, list *[]NewTicket) {
	if !p.run.Effects[s.Undo] {
		p.wait(Wait{Cause: WaitsNoEffect, Ref: Ref{Step: s.Name, Undo: true}, Detail: s.Undo})
		return
	}
	if p.run.Crashes {
		p.wait(Wait{Cause: WaitsCrashes, Ref: Ref{Step: s.Name, Undo: true}})
		return
	}
	scope, wait := p.scope(s, s.undoPayload)
	if wait != nil {
		p.wait(*wait)
		return
	}
	room := maxStepBytes
	for _, t := range tickets {
		payload, wait := p.undoPayload(ctx, s, scope, t, &room)
		undo := NewTicket{Ref: Ref{Step: t.Step, Item: t.Item, Undo: true}, Effect: s.Undo, Payload: payload,
			Parallel: s.Parallel, Private: p.undoIsPrivate(s)}
		if wait == nil {
			wait = p.checkPayload(undo)
		}
		if wait == nil {
			*list = append(*list, undo)
			continue
		}
		p.wait(*wait)
		if wait.Cause != WaitsMissingResult { // it may never end, for any of a thousand elements
			return
		}
	}
}
