package workflow

import "slices"

// askAboutIrreversibleSteps keeps a rollback from voiding the payment of a parcel that has left. It returns the steps whose undos
// need an operator's decision. It asks even if those undos have gone out, since a success may be learnt late.
func (p *planner) askAboutIrreversibleSteps() (held map[*step]bool) {
	held = map[*step]bool{}
	for _, s := range p.workflow.steps {
		first := slices.IndexFunc(p.tickets[s.Name], func(t Ticket) bool { return p.isIrreversible(s, t) })
		if first < 0 {
			continue
		}
		t := p.tickets[s.Name][first]
		for _, other := range p.workflow.steps {
			isToUndo := other.Undo != "" && slices.ContainsFunc(p.tickets[other.Name], Ticket.hasHappened)
			isAtStake := s.dependsOn(other) || (!other.dependsOn(s) && !p.isHarmless(s, t))
			if isToUndo && isAtStake {
				held[other] = true
				p.wait(Wait{Cause: WaitsIrreversible, Ref: t.Ref})
			}
		}
	}
	return held
}

// isIrreversible reports whether a ticket has had an effect that no undo takes back, and that neither the workflow's author nor
// an operator has accepted.
func (p *planner) isIrreversible(s *step, t Ticket) bool {
	authorHasDecided := p.workflow.precedesPivot(s) || (s.Pivot && !t.IsLost)
	switch {
	case t.Acknowledged:
		return false
	case t.HasDonePivot && t.hasHappened():
		return true
	case authorHasDecided, p.stopsForFailure() && p.isHarmless(s, t):
		return false
	}
	return s.staysDone(t)
}

// staysDone reports whether a required step's ticket has had an effect that no undo takes back.
func (s *step) staysDone(t Ticket) bool {
	if t.hasHappened() {
		return !s.Optional && s.Undo == "" && s.Acts()
	}
	return !s.Optional && t.Child == ChildLeftSteps
}

// isHarmless reports whether a done ticket is known to have handed nothing over: its effect may be repeated at will, it has only
// checked a signal, or its own result says that it has failed.
func (p *planner) isHarmless(s *step, t Ticket) bool {
	checksSignal := s.Signal != "" && s.FailWhen != ""
	return p.run.AtLeastOnce[s.Effect] || checksSignal || (t.Verdict == Fails && !t.HasDonePivot)
}

// stopsForFailure reports whether the run or its parent rolls back because a step has failed.
func (p *planner) stopsForFailure() bool {
	return !p.isCancelled() || (p.run.Parent != nil && p.run.Parent.HasFailed)
}

// lacksChildPivots reports whether the plan would need Ticket.HasDonePivot, which the store reads only once a rollback has begun.
func (p *planner) lacksChildPivots() bool {
	isDoneChild := func(s *step, t Ticket) bool { return s.Workflow != "" && t.hasHappened() }
	return !p.run.RollingBack && p.workflow.hasUndo && p.hasTicket(isDoneChild)
}
