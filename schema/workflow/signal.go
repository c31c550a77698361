package workflow

import (
	"context"
	"regexp"
	"slices"
	"time"
)

// SignalStep is the new status of a step that has a Signal. With Done and DoneLate the signal's ticket becomes the step's.
type SignalStep struct {
	Step, Signal string
	Status       Status        // Waiting, Discarded, Done or DoneLate
	Timeout      time.Duration // 0 if there is none
	Pivot        bool
	Result       string // JSON, with Done and DoneLate
}

// Untaken is why a signal or a cancellation is a dead letter. These words are stored.
type Untaken string

// The reasons for which no step takes a signal.
const (
	UntakenUnknown   Untaken = "unknown_signal"
	UntakenSecond    Untaken = "second_signal"
	UntakenLate      Untaken = "late_signal" // its step does not wait any more, and no undo will follow
	UntakenNoPayload Untaken = "no_undo_payload"
	UntakenTooFar    Untaken = "too_far" // a cancellation for a run that has ended or passed its pivot
)

var signalName = regexp.MustCompile(`^[a-z][a-z0-9._-]{0,63}$`)

func (c *compiler) checkSignal(s *step) {
	if s.Signal == "" {
		if s.Timeout != "" {
			c.refuse(s, "timeout", "timeout needs signal: a request has the timeout of its effect, and a run the deadline of its workflow")
		}
		return
	}
	s.timeout = c.duration(s, "timeout", s.Timeout)
	if !signalName.MatchString(s.Signal) {
		c.refuse(s, "signal", "signal must be a name in lower case that begins with a letter, of at most 64 letters, digits, dots, _ and -")
	}
	if slices.ContainsFunc(c.steps[:s.index], func(other *step) bool { return other.Signal == s.Signal }) {
		c.refuse(s, "signal", "an earlier step waits for this signal, and a signal goes to one step")
	}
	for _, key := range []struct{ name, value string }{
		{"effect", s.Effect}, {"workflow", s.Workflow},
		{"each", s.Each}, {"payload", s.Payload}, {"result", s.Result}, {"delay", s.Delay}, {"not-before", s.NotBefore},
	} {
		if key.value != "" {
			c.refuse(s, key.name, "a step with signal sends nothing, so it takes no %s", key.name)
		}
	}
}

func (c *compiler) checkOnlyWakes(s *step) {
	switch {
	case !s.OnlyWakes:
	case s.Signal == "":
		c.refuse(s, "only-wakes", "only-wakes needs signal, since it says that the step's signal carries nothing")
	case s.Timeout == "":
		c.refuse(s, "only-wakes", "only-wakes needs timeout, since the run must not depend on the signal")
	case s.Undo != "":
		c.refuse(s, "only-wakes", "a signal that only wakes leaves nothing to undo: leave undo or only-wakes out")
	case s.FailWhen != "":
		c.refuse(s, "only-wakes", "a signal that only wakes has no data to check: leave fail-when or only-wakes out")
	case s.Pivot:
		c.refuse(s, "only-wakes", "a signal that only wakes must not prevent a rollback: leave pivot or only-wakes out")
	}
}

// waitOf returns the state of a step that has a Signal. Its Status is "" before the step has begun.
func (p *planner) waitOf(s *step) Ticket {
	if len(p.tickets[s.Name]) == 0 {
		return Ticket{}
	}
	return p.tickets[s.Name][0]
}

// hasFirstSignal reports whether a step's signal is there, and the step has taken none before.
func (p *planner) hasFirstSignal(s *step) bool {
	_, isThere := p.signals[s.Signal]
	return s.Signal != "" && isThere && !p.waitOf(s).hasHappened()
}

func (p *planner) moveSignalStep(s *step, to Status) {
	t := Ticket{Ref: Ref{Step: s.Name}, Status: to}
	if t.hasHappened() {
		t.Result = p.signals[s.Signal]
		if s.OnlyWakes {
			t.Result = "null"
		}
		delete(p.signals, s.Signal)
	}
	p.tickets[s.Name] = []Ticket{t}
	others := slices.DeleteFunc(p.plan.SignalSteps, func(earlier SignalStep) bool { return earlier.Step == s.Name })
	moved := SignalStep{Step: s.Name, Signal: s.Signal, Status: to, Timeout: s.timeout, Pivot: s.Pivot, Result: t.Result}
	p.plan.SignalSteps = append(others, moved)
}

// deliver gives a waiting step its signal.
func (p *planner) deliver(ctx context.Context, s *step) {
	if !p.hasFirstSignal(s) || p.waitOf(s).Status != Waiting {
		return
	}
	p.moveSignalStep(s, Done)
	wait := p.judge(ctx, s)
	if wait != nil {
		p.wait(*wait)
	}
	if p.waitOf(s).Verdict == Fails && !s.Optional { // this plan has chosen its direction already
		p.plan.IsPartial = true
	}
}

// deliverToPivots comes before the choice of a direction, so that no cancellation overtakes a payment which can't be refunded.
func (p *planner) deliverToPivots(ctx context.Context) {
	for _, s := range p.workflow.steps {
		if s.Pivot && p.run.mayGoForward() {
			p.deliver(ctx, s)
		}
	}
}

// stopWaiting is withdrawStep for a step that has a Signal.
//
// After a restore, the lost database may have had the signal and gone on. So the signal counts as in time even now, which has
// stopSteps ask about the steps behind it. Its absence proves nothing before the application has repeated its signals.
func (p *planner) stopWaiting(ctx context.Context, s *step) (isFinal bool) {
	hidesLostSteps := p.hidesLostSteps(s)
	if hidesLostSteps && p.isReady(s) {
		p.start(ctx, s)
		if p.isReady(s) { // its When can't be told
			return false
		}
	}
	t := p.waitOf(s)
	isWaiting := t.Status == Waiting
	wouldBeUndone := t.hasFailed() && !s.Optional && s.Undo != "" && !p.run.Ending
	switch {
	case hidesLostSteps && p.hasFirstSignal(s) && (isWaiting || wouldBeUndone):
		p.moveSignalStep(s, Done)
		p.plan.IsPartial = true // it may be a pivot
		return false
	case hidesLostSteps && isWaiting && p.run.MayLackSignals:
		p.wait(Wait{Cause: WaitsCatchUp, Ref: t.Ref})
		return false
	case isWaiting:
		p.moveSignalStep(s, Discarded)
	}
	return true
}

// takeSignalsToUndo counts a signal that has come too early or too late as a late success, so that the rollback compensates it.
func (p *planner) takeSignalsToUndo(ctx context.Context) {
	for _, s := range p.workflow.steps {
		if !p.hasFirstSignal(s) || s.Undo == "" {
			continue
		}
		if p.undoPayloadFails(ctx, s) {
			p.dismiss(s.Signal, UntakenNoPayload)
			continue
		}
		p.moveSignalStep(s, DoneLate)
	}
}

// undoPayloadFails is false for a cause that an operator can remove, such as a missing result. An absent member may be a
// misspelt one, and a refresh can fix that only while the run has not ended.
func (p *planner) undoPayloadFails(ctx context.Context, s *step) bool {
	for _, ancestor := range s.ancestors {
		hasResult := p.hasEnded(ancestor) || p.isAllDone(ancestor)
		if !hasResult && s.undoPayload.reads.Includes("steps", ancestor.Name) {
			return true
		}
	}
	if p.run.Crashes {
		return false
	}
	scope, wait := p.scope(s, s.undoPayload)
	if wait != nil {
		return false
	}
	room := maxStepBytes
	payload, wait := p.undoPayload(ctx, s, scope, Ticket{Result: p.signals[s.Signal]}, &room)
	if wait == nil {
		wait = p.checkPayload(NewTicket{Effect: s.Undo, Payload: payload})
	}
	return wait != nil && wait.Cause == WaitsExpression && !wait.lacksMember
}

func (p *planner) isAllDone(s *step) bool {
	tickets := p.tickets[s.Name]
	return len(tickets) > 0 && !p.lacksElements(s) && !slices.ContainsFunc(tickets, func(t Ticket) bool { return t.Status != Done })
}

// dismissSignals keeps only the signals that a step may still take or compensate, also in the next run of a chain.
func (p *planner) dismissSignals() {
	if p.run.standsStill() {
		return
	}
	for name := range p.signals {
		why := p.whyUntaken(name)
		if why != "" {
			p.dismiss(name, why)
		}
	}
}

func (p *planner) whyUntaken(signal string) Untaken {
	_, isPastPivot := p.pivotTicket(Done)
	mayRollBack := !isPastPivot && !p.run.Ending && p.plan.State != Completed && p.plan.State != Failed
	isCancellation := signal == ""
	if isCancellation && (mayRollBack || p.mayStartNextRun()) { // that run is then cancelled before its first step
		return ""
	}
	if isCancellation {
		return UntakenTooFar
	}
	isForNextRun := p.run.ForChain[signal] && p.mayStartNextRun()
	prospects := Prospects{GoesOn: !p.plan.State.Ended(), MayRollBack: mayRollBack, HasNextRun: isForNextRun}
	s := p.workflow.definition.StepFor(signal)
	return prospects.WhyUntaken(s, p.waitOf(&step{Step: s}).Status)
}

// ActionFor returns the step that waits for a signal, or the zero value.
func (d Definition) StepFor(signal string) Step {
	for _, s := range d.Steps {
		if signal != "" && s.Signal == signal {
			return s
		}
	}
	return Step{}
}

// Prospects are the ways in which a run may still use a signal.
type Prospects struct {
	GoesOn      bool // its step may take it
	MayRollBack bool // its step's undo may compensate it
	HasNextRun  bool // the next run of its chain may take it
	HasEarlier  bool // it keeps another signal with this name, which has used up all of these
}

// WhyUntaken decides whether a signal is unknown, second or late, and returns "" if it is none of these. It takes the step that
// waits for the signal, or the zero value, and that step's status, which is "" before it has begun.
func (p Prospects) WhyUntaken(s Step, status Status) Untaken {
	mayBeTaken := p.GoesOn && (status == "" || status == Waiting)
	mayBeUndone := p.MayRollBack && s.Undo != ""
	switch {
	case s.Signal == "":
		return UntakenUnknown
	case Ticket{Status: status}.hasHappened(), p.HasEarlier:
		return UntakenSecond
	case mayBeTaken, mayBeUndone, p.HasNextRun:
		return ""
	}
	return UntakenLate
}

func (p *planner) dismiss(signal string, why Untaken) {
	delete(p.signals, signal)
	if p.workflow.definition.StepFor(signal).OnlyWakes {
		p.plan.Ignored = append(p.plan.Ignored, signal)
		return
	}
	if p.plan.Untaken == nil {
		p.plan.Untaken = map[string]Untaken{}
	}
	p.plan.Untaken[signal] = why
}

// IsApproval reports whether a FailWhen or a When reads the member approved of a signal's data.
func (w *Workflow) IsApproval(signal string) bool {
	i := slices.IndexFunc(w.steps, func(s *step) bool { return s.Signal == signal })
	if i < 0 || w.steps[i].OnlyWakes {
		return false
	}
	names := func(e *expression, path ...string) bool {
		return e != nil && slices.ContainsFunc(e.reads, func(read []string) bool { return slices.Equal(read, path) })
	}
	branchesOnIt := func(s *step) bool { return names(s.when, "steps", w.steps[i].Name, "approved") }
	return names(w.steps[i].failWhen, "result", "approved") || slices.ContainsFunc(w.steps, branchesOnIt)
}
