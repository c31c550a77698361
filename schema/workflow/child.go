package workflow

import (
	"context"
	"slices"
)

// A child run is planned by itself. Each of its plans has an Outcome, from which the status of its parent's ticket follows.

// Outcome is how a child run stands, or the newest run of its chain. These words are stored.
type Outcome string

// The outcomes.
const (
	ChildRuns       Outcome = "running"
	ChildWaits      Outcome = "waiting" // for an operator
	ChildCompleted  Outcome = "completed"
	ChildRolledBack Outcome = "rolled_back"
	ChildLeftSteps  Outcome = "left_steps" // it is rolled back apart from steps without an undo, which no operator has seen
	ChildFailed     Outcome = "failed"     // it has ended, and is neither done nor undone
)

// Status is that of the parent's ticket. decision is "" until the parent has made it Discarded, or an operator Done.
func (o Outcome) Status(decision Status) Status {
	switch {
	case decision == Discarded && o == ChildCompleted:
		return DoneLate
	case decision != "":
		return decision
	case o == ChildRuns:
		return InFlight
	case o == ChildCompleted:
		return Done
	case o == ChildRolledBack, o == ChildLeftSteps:
		return Refused
	}
	return InDoubt
}

// Parent is what a child's plan knows of the run that has started it.
type Parent struct {
	Step       Step
	IsHeld     bool // after a restore
	IsStopping bool // it rolls back, or has
	HasFailed  bool // with IsStopping: since a step has failed
	HasDecided bool // the child had ended, and the parent has gone on

	// CoversLateSteps says that an ancestor has not reached a pivot that depends on the child, or that a higher one than the parent
	// compensates it.
	CoversLateSteps bool
	// IrreversibleBeside names a step that its tree has done beside the child and can't undo, as in "order/ship". It is set only
	// while the child is RollingBack, no such step is in flight, and no operator has accepted it.
	IrreversibleBeside string
}

func (c *compiler) checkChild(s *step) {
	if s.Workflow == "" {
		return
	}
	if s.Effect != "" {
		c.refuse(s, "workflow", "effect and workflow both say what carries the step out: leave one out")
	}
	if s.Result != "" {
		c.refuse(s, "result", "its result is the output of workflow %.50s: set output there", s.Workflow)
	}
}

func (p *planner) outcome() Outcome {
	switch {
	case p.run.Parent == nil:
		return ""
	case p.plan.Wait.Cause != "":
		return ChildWaits
	case !p.plan.State.Ended(), p.plan.Next != nil:
		return ChildRuns
	case p.plan.State == Completed:
		return ChildCompleted
	case p.plan.State == Failed, p.plan.Incomplete:
		return ChildFailed
	}
	return p.outcomeOfRollback()
}

// outcomeOfRollback keeps a half-done child from passing for one that has not happened. The undo of its parent's step is only for
// a whole child, so it would never refund the charge of one without undos, or those of a chain's other runs.
func (p *planner) outcomeOfRollback() Outcome {
	hasOtherRuns := p.run.FirstKey != ""
	isHalfDone := hasOtherRuns || (!p.workflow.hasUndo && p.hasTicket((*step).staysDone))
	switch {
	case isHalfDone && p.run.Parent.Step.coversChild():
		return ChildFailed
	case hasOtherRuns && p.earlierRunsHaveActed(), p.hasTicket(p.isIrreversible):
		return ChildLeftSteps
	}
	return ChildRolledBack
}

// earlierRunsHaveActed is false for a chain that only polls.
func (p *planner) earlierRunsHaveActed() bool {
	return slices.ContainsFunc(p.workflow.steps, func(s *step) bool { return s.Acts() })
}

func (p *planner) hasTicket(matches func(*step, Ticket) bool) bool {
	return slices.ContainsFunc(p.workflow.steps, func(s *step) bool {
		return slices.ContainsFunc(p.tickets[s.Name], func(t Ticket) bool { return matches(s, t) })
	})
}

// completeInstead completes a cancelled child whose steps have all turned out done, and reports whether its rollback must not go on.
// Only its parent's step compensates it then. So it does not matter whether a lost database saw the cancellation or the last
// success first: both compensate under the same key. Its next run, if any, starts cancelled.
func (p *planner) completeInstead(ctx context.Context) bool {
	if p.run.Parent == nil || !p.isCancelled() || p.run.Crashes {
		return false
	}
	undoesItself := len(p.undos) > 0 || (p.run.Parent.HasDecided && p.workflow.hasUndo)
	if undoesItself || !p.finishSteps(ctx) {
		return false
	}
	for _, s := range p.workflow.steps {
		wait := p.judge(ctx, s)
		if wait != nil {
			p.wait(*wait)
			return true
		}
	}
	if p.stepFailedForGood() != "" {
		return false
	}
	switch {
	case p.isDiscarding(): // it is never planned again after either end
	case p.lostEndIsUnknown():
		p.plan.State = Failed
	default:
		p.complete(ctx)
	}
	return true
}

// lostEndIsUnknown reports whether the same steps fit a lost database that has completed the child, and one that has cancelled it.
// A last signal may have come in time or too late. Optional steps may have been rejected or never sent.
func (p *planner) lostEndIsUnknown() bool {
	if !p.run.UnplannedInDoubt {
		return false
	}
	endsInSignal := p.workflow.hasUndo && p.hasTicket(p.isLastSignal)
	hasOnlyFailures := !p.hasDoneTicket() && p.hasTicket(func(_ *step, t Ticket) bool { return t.hasFailed() })
	return endsInSignal || (hasOnlyFailures && p.run.Parent.Step.coversChild())
}

func (p *planner) hasDoneTicket() bool {
	return p.hasTicket(func(_ *step, t Ticket) bool { return t.hasHappened() })
}

// isLastSignal reports whether a ticket is a signal, and no send behind it proves that it came in time.
func (p *planner) isLastSignal(s *step, t Ticket) bool {
	isProof := func(later *step, sent Ticket) bool {
		return later.Effect != "" && later.dependsOn(s) && sent.hasHappened()
	}
	return s.Signal != "" && t.hasHappened() && !p.hasTicket(isProof)
}

// finishSteps ends the steps that need no further send, and reports whether those were all. It does without the optional ones
// if the parent rolls back. A child that is cancelled alone needs those too.
func (p *planner) finishSteps(ctx context.Context) (allDone bool) {
	mayHaveBegun := p.run.UnplannedInDoubt || p.hasDoneTicket()
	if !mayHaveBegun {
		return false
	}
	for _, s := range p.workflow.steps {
		if p.isReady(s) {
			p.passIfNeedless(ctx, s)
		}
		if s.Optional && p.run.Parent.IsStopping {
			continue
		}
		tickets := p.tickets[s.Name]
		for i, t := range tickets {
			if t.Status == DoneLate && !p.workflow.hasUndo {
				tickets[i].Status = Done
			}
		}
		if !p.hasEnded(s) || slices.ContainsFunc(tickets, Ticket.hasFailed) {
			return false
		}
	}
	return true
}

// passIfNeedless lets a step end that would have needed no ticket.
func (p *planner) passIfNeedless(ctx context.Context, s *step) {
	isWanted, wait := p.isWanted(ctx, s)
	if wait != nil {
		return
	}
	if !isWanted {
		p.pass(s, Skipped)
		return
	}
	elements, wait := p.elements(ctx, s)
	if wait == nil && len(elements) == 0 {
		p.pass(s, Empty)
	}
}
