package workflow

import "slices"

// askAboutIrreversibleSteps keeps a rollback from voiding the payment of a parcel that has left. It returns the steps whose undos
// need an operator's decision. It asks even if those undos have gone out, since a success may be learnt late.
func (p *planner) askAboutIrreversibleSteps() (held map[*step]bool) {
	held = map[*step]bool{}
	p.askAboutAncestorsSteps(held)
	undidUnasked := func(t Ticket) bool { return t.ChildUndidUnasked }
	for _, s := range p.workflow.steps {
		first := slices.IndexFunc(p.tickets[s.Name], func(t Ticket) bool { return p.isIrreversible(s, t) })
		if first < 0 {
			continue
		}
		t := p.tickets[s.Name][first]
		for _, other := range p.workflow.steps {
			isToUndo := other.Undo != "" && slices.ContainsFunc(p.tickets[other.Name], Ticket.hasHappened)
			hasUndoneItself := other != s && !other.Optional && slices.ContainsFunc(p.tickets[other.Name], undidUnasked)
			isAtStake := s.dependsOn(other) || (!other.dependsOn(s) && !p.isHarmless(s, t))
			if (isToUndo || hasUndoneItself) && isAtStake {
				held[other] = true
				p.wait(Wait{Cause: WaitsIrreversible, Ref: t.Ref})
			}
		}
	}
	return held
}

// askAboutAncestorsSteps holds the undos of a child beside which its tree has done a step that can't be undone.
func (p *planner) askAboutAncestorsSteps(held map[*step]bool) {
	if p.run.Parent == nil || p.run.Parent.IrreversibleBeside == "" {
		return
	}
	for _, s := range p.workflow.steps {
		awaitsUndo := func(t Ticket) bool {
			undo, hasUndo := p.undos[Ref{Step: t.Step, Item: t.Item, Undo: true}]
			isWithRelay := undo.Status == Unsent || undo.Status == InFlight // the gate holds it
			return t.hasHappened() && (!hasUndo || isWithRelay)
		}
		if s.Undo != "" && slices.ContainsFunc(p.tickets[s.Name], awaitsUndo) {
			held[s] = true
			p.wait(Wait{Cause: WaitsIrreversible, Ref: Ref{Step: p.run.Parent.IrreversibleBeside}})
		}
	}
}

// StepsBeside lists the steps that neither depend on a step nor come before it.
func (d Definition) StepsBeside(name string) []Step {
	before := d.Ancestors(name)
	return slices.DeleteFunc(slices.Clone(d.Steps), func(s Step) bool {
		return s.Name == name || slices.Contains(before, s.Name) || slices.Contains(d.Ancestors(s.Name), name)
	})
}

// MayHoldRollback reports whether a rollback may ask an operator about a step that is done. That of a child may hide a pivot.
func (d Definition) MayHoldRollback(s Step) bool {
	staysDone := !s.Optional && s.Undo == "" && s.Acts()
	return s.Workflow != "" || (staysDone && !d.PrecedesPivot(s.Name))
}

// IrreversibleTickets lists those tickets of some steps about which the rollback of a step beside them asks.
func (d Definition) IrreversibleTickets(steps []Step, run Run) (all []Ref) {
	p := planner{run: run}
	for _, candidate := range steps {
		s := &step{Step: candidate, precedesPivot: d.PrecedesPivot(candidate.Name)}
		for _, t := range run.Tickets {
			if t.Step == s.Name && !t.Undo && p.isIrreversible(s, t) && !p.isHarmless(s, t) {
				all = append(all, t.Ref)
			}
		}
	}
	return all
}

// isIrreversible reports whether a ticket has had an effect that no undo takes back, and that neither the workflow's author nor
// an operator has accepted.
func (p *planner) isIrreversible(s *step, t Ticket) bool {
	authorHasDecided := s.precedesPivot || (s.Pivot && !t.IsLost)
	childStands := t.hasHappened() || (!t.IsLost && t.Child != ChildRolledBack)
	switch {
	case t.Acknowledged:
		return false
	case t.HasDonePivot && childStands:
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
	mayRepeat := p.run.AtLeastOnce[s.Effect] || p.run.Repeatable[s.Name]
	return !t.HasDonePivot && (mayRepeat || checksSignal || t.Verdict == Fails)
}

// stopsForFailure reports whether the run or its parent rolls back because a step has failed.
func (p *planner) stopsForFailure() bool {
	return !p.isCancelled() || (p.run.Parent != nil && p.run.Parent.HasFailed)
}

// lacksFactsOfTree reports whether the undos depend on facts about other runs, which the store reads only once a rollback has begun.
func (p *planner) lacksFactsOfTree() bool {
	isInTree := p.run.Parent != nil || p.hasTicket(func(s *step, _ Ticket) bool { return s.Workflow != "" })
	return !p.run.RollingBack && p.workflow.hasUndo && isInTree
}
