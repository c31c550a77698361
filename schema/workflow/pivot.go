package workflow

import "slices"

// checkAgainstPivots refuses a step that could call for a rollback, or need its undo, once a pivot is on its way.
func (c *compiler) checkAgainstPivots(s *step) {
	if s.Pivot {
		if s.Undo != "" {
			c.refuse(s, "undo", "a pivot can't be undone: leave undo or pivot out")
		}
		if s.FailWhen != "" {
			c.refuse(s, "fail-when", "a pivot that is done can't fail its run: leave fail-when or pivot out")
		}
		if s.Optional {
			c.refuse(s, "optional", "a pivot can't be optional: leave optional or pivot out")
		}
		return
	}
	for _, pivot := range c.steps {
		if !pivot.Pivot || pivot.dependsOn(s) {
			continue
		}
		comesAfter := s.dependsOn(pivot)
		switch {
		case comesAfter && s.Undo != "":
			c.refuse(s, "undo", "it comes after the pivot %s, where nothing is undone: leave undo out, or put it before the pivot", pivot.Name)
			return
		case s.Undo != "":
			c.refuse(s, "undo", "it has an undo, and could run beside the pivot %s: add it to the after of %[1]s", pivot.Name)
			return
		case !comesAfter && !s.Optional:
			c.refuse(s, "after", "it could fail beside the pivot %s: put it before or after the pivot, or make it optional", pivot.Name)
			return
		}
	}
}

func (s *step) dependsOn(other *step) bool { return slices.Contains(s.ancestors, other) }

// pivotTicket returns the first ticket of a pivot that has one of some states.
func (p *planner) pivotTicket(states ...Status) (t Ticket, found bool) {
	for _, s := range p.workflow.steps {
		if !s.Pivot {
			continue
		}
		for _, t := range p.tickets[s.Name] {
			if slices.Contains(states, t.Status) {
				return t, true
			}
		}
	}
	return Ticket{}, false
}

// acceptLatePivots counts a pivot's late success as an ordinary one, since no rollback may go on as if it had failed.
func (p *planner) acceptLatePivots() {
	for _, s := range p.workflow.steps {
		for i, t := range p.tickets[s.Name] {
			if s.Pivot && t.Status == DoneLate {
				p.tickets[s.Name][i].Status = Done
			}
		}
	}
}

// awaitPivot postpones a rollback until the pivot's outcome is known. A rejected step needs no operator meanwhile, since the
// rollback may still take care of it.
func (p *planner) awaitPivot() {
	p.plan.State = Running
	t, isInDoubt := p.pivotTicket(InDoubt)
	if isInDoubt {
		p.waitForTicket(t)
	}
	t, isInFlight := p.pivotTicket(InFlight)
	if isInFlight && t.Child == "" { // a child may take its time
		p.awaitOutcome(t)
	}
}

// stopRollback is for a pivot that has turned out done during or after a rollback. Only an operator can put right the
// steps that were already withdrawn or compensated.
func (p *planner) stopRollback(pivot Ticket) {
	p.plan.State = RollingBack
	if p.withdrawUndos() {
		p.wait(Wait{Cause: WaitsLatePivot, Ref: pivot.Ref})
	}
}

// PrecedesPivot reports whether the workflow's author has put a step before the point of no return.
func (d Definition) PrecedesPivot(step string) bool {
	return slices.ContainsFunc(d.Steps, func(s Step) bool { return s.Pivot && slices.Contains(d.Ancestors(s.Name), step) })
}
