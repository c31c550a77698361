package workflow

import (
	"context"
	"slices"
)

// Verdict is what a step's FailWhen says of a done ticket. It is "" until that is known. These words are stored.
type Verdict string

// The verdicts.
const (
	Passes Verdict = "passes"
	Fails  Verdict = "fails"
)

// Failure is why a step has failed. It is the value of .errors.NAME, and the error in the ticket of OnEnd.
type Failure struct {
	// Cause is rejected, discarded, timeout, fail_when or gave_up. For a run that was cancelled, it is cancelled, deadline or dropped.
	Cause   string
	Status  int    // of the service's response; 0 without one
	Message string // the service's, or an operator's reason
}

// value is the failure as jq sees it. What is not known is null.
func (f *Failure) value() any {
	if f == nil {
		return nil
	}
	value := map[string]any{"cause": f.Cause, "status": nil, "message": nil}
	if f.Status != 0 {
		value["status"] = f.Status
	}
	if f.Message != "" {
		value["message"] = f.Message
	}
	return value
}

// MarshalJSON writes the failure as jq sees it.
func (f Failure) MarshalJSON() ([]byte, error) { return []byte(encode(f.value())), nil }

func (c *compiler) checkGiveUp(s *step) {
	switch {
	case !s.GiveUp:
	case s.Effect == "":
		c.refuse(s, "give-up", "give-up needs effect, since only an effect has a retry budget")
	case !s.Optional:
		c.refuse(s, "give-up", "give-up needs optional = true, since a run must not fail by a step that may have happened")
	case s.Undo != "":
		c.refuse(s, "give-up", "a step that gives up may have happened, and would not be undone: leave undo or give-up out")
	}
}

func (c *compiler) checkOnRejection(s *step) {
	switch {
	case s.OnRejection == "":
	case !s.WaitsAtRejection():
		c.refuse(s, "on-rejection", `on-rejection must be "wait", not %.50q: leave it out if a rejection is to fail the step`, s.OnRejection)
	case s.Signal != "":
		c.refuse(s, "on-rejection", "a step with signal sends nothing that could be rejected, so it takes no on-rejection")
	}
}

// judgeResults gives the new results their verdicts. It returns the first Wait, which matters only if the run goes forward.
func (p *planner) judgeResults(ctx context.Context) (first Wait) {
	if !p.run.mayGoForward() {
		return first
	}
	for _, s := range p.workflow.steps {
		wait := p.judge(ctx, s)
		if wait != nil && first.Cause == "" {
			first = *wait
		}
	}
	return first
}

func (p *planner) judge(ctx context.Context, s *step) *Wait {
	if s.failWhen == nil {
		return nil
	}
	for i, t := range p.tickets[s.Name] {
		if t.Status != Done || t.Verdict != "" {
			continue
		}
		verdict, wait := p.verdictOn(ctx, s, t)
		if wait != nil {
			return wait
		}
		p.tickets[s.Name][i].Verdict = verdict
		p.plan.Judged = append(p.plan.Judged, Ticket{Ref: t.Ref, Status: Done, Verdict: verdict})
	}
	return nil
}

func (p *planner) verdictOn(ctx context.Context, s *step, t Ticket) (Verdict, *Wait) {
	if p.run.Crashes {
		return "", &Wait{Cause: WaitsCrashes, Ref: t.Ref}
	}
	scope, wait := p.scope(s, s.failWhen)
	if wait != nil {
		return "", wait
	}
	wait = p.addOwnValues(s, s.failWhen, scope, t)
	if wait != nil {
		return "", wait
	}
	value, err := p.value(ctx, s.failWhen, p.run.Key, scope, MaxPayload)
	holds := value != nil && value != false
	if isOfMember(err) { // the response of a failure often lacks the members of a success
		holds = p.failsEitherWay(ctx, s, scope)
	}
	if holds {
		return Fails, nil
	}
	if err != nil {
		return "", s.failWhen.waitFor(t.Ref, err)
	}
	return Passes, nil
}

// failsEitherWay reports whether a step's condition holds with null for its absent members, whatever its unfit comparisons would give.
func (p *planner) failsEitherWay(ctx context.Context, s *step, scope map[string]any) bool {
	for _, e := range s.guessingFailWhen {
		value, _ := e.run(ctx, p.meter, p.run.Key, scope, MaxPayload) // the first error is the one to report
		if value == nil || value == false {
			return false
		}
	}
	return true
}

// isAccepted reports whether a ticket is done with a result on which the run may go on. A run that stops asks for no further
// verdict, and assumes that a lost database has gone on.
func (p *planner) isAccepted(s *step, t Ticket) bool {
	awaitsVerdict := s.failWhen != nil && t.Verdict == "" && !p.isStopping
	return t.Status == Done && t.Verdict != Fails && !awaitsVerdict
}

// stepFailedForGood returns the first required step with a failure that no operator can retry, or "".
func (p *planner) stepFailedForGood() string {
	isFinal := func(t Ticket) bool { return t.Status == TimedOut || t.Verdict == Fails }
	for _, s := range p.workflow.steps {
		if !s.Optional && slices.ContainsFunc(p.tickets[s.Name], isFinal) {
			return s.Name
		}
	}
	return ""
}

// errorsBefore is .errors for an expression of a step.
func (p *planner) errorsBefore(s *step, e *expression) map[string]any {
	all := map[string]any{}
	for _, ancestor := range s.ancestors {
		if !ancestor.Optional || !e.reads.Includes("errors", ancestor.Name) {
			continue
		}
		failure := p.failureOf(ancestor)
		if failure != nil {
			all[ancestor.Name] = failure.value()
		}
	}
	return all
}

// failureOf returns nil for a step that has not failed.
func (p *planner) failureOf(s *step) *Failure {
	tickets := p.tickets[s.Name]
	switch {
	case slices.ContainsFunc(tickets, func(t Ticket) bool { return t.Verdict == Fails }):
		return &Failure{Cause: "fail_when"}
	case !slices.ContainsFunc(tickets, Ticket.hasFailed), p.loadErr != nil:
		return nil
	case s.Signal != "":
		return &Failure{Cause: "timeout"}
	}
	failure, err := p.run.LoadFailure(s.Name)
	p.loadErr = err
	return &failure
}
