package workflow

import (
	"cmp"
	"context"
	"maps"
	"slices"
)

// Definition is the one that was compiled.
func (w *Workflow) Definition() Definition { return w.definition }

// Plan decides what a run does next. The run's tickets must be in the order of their elements. A plan with an Err must not
// be stored.
func (w *Workflow) Plan(ctx context.Context, run Run) Plan {
	p := w.newPlanner(run)
	p.meter = newMeter(run.Budget, run.Now)
	defer p.meter.stop()
	p.acceptLatePivots()
	p.chooseDirection(ctx)
	p.plan.IsIdle = p.isIdle()
	if run.LacksPlace && p.needsPlace() {
		return w.requeue(ctx, run)
	}
	if departures := p.departures(); len(departures) > 0 {
		run.Held = true
		plan := w.Plan(ctx, run)
		plan.Departures, plan.Err = departures, p.err(ctx)
		return plan
	}
	p.dismissSignals()
	p.announceEnd()
	p.plan.Outcome = p.outcome()
	p.reportUncompensated() // after the outcome, since a parent does not wait for this

	p.plan.Err = p.err(ctx)
	return p.plan
}

func (p *planner) err(ctx context.Context) error {
	if err := cmp.Or(ctx.Err(), p.loadErr); err != nil {
		return err
	}
	if p.meter.isExceeded && p.meter.Tentative {
		return ErrOverBudget
	}
	return nil
}

// newPlanner leaves the meter to a caller that runs expressions.
func (w *Workflow) newPlanner(run Run) *planner {
	p := &planner{workflow: w, run: run, tickets: map[string][]Ticket{}, undos: map[Ref]Ticket{}, signals: maps.Clone(run.Signals)}
	for _, t := range run.Tickets {
		if t.Undo {
			p.undos[t.Ref] = t
			continue
		}
		t.awaitsRetry = t.Status == Refused && w.definition.step(t.Step).WaitsAtRejection()
		p.tickets[t.Step] = append(p.tickets[t.Step], t)
	}
	return p
}

func (p *planner) chooseDirection(ctx context.Context) {
	run := p.run
	p.deliverToPivots(ctx)
	verdictWait := p.judgeResults(ctx)
	p.plan.FailedStep = p.failedStep()
	donePivot, isPastPivot := p.pivotTicket(Done)
	p.plan.DeadlineLapses = isPastPivot && p.workflow.definition.Deadline != ""
	_, hasOpenPivot := p.pivotTicket(InFlight, InDoubt)
	pivotIsOpen := hasOpenPivot && !run.PivotIsUnreached
	hasMetDeadline := run.PastDeadline && p.haveEnded(p.workflow.steps)
	mustCancel := run.CancelRequested && !hasMetDeadline
	hasFailed := p.plan.FailedStep != ""
	needsRollback := mustCancel || (hasFailed && p.workflow.hasUndo) || p.stepFailedForGood() != ""

	switch {
	case run.LostRow != nil: // the application's database may have been restored, or merely pruned
		p.hold()
		p.plan.Wait = Wait{Cause: WaitsLostRow, Ref: *run.LostRow}
	case run.Held: // the lost database may have rolled it back
		p.hold()
	case run.Ending:
		p.endWithoutRollback(ctx)
	case run.RollingBack && isPastPivot:
		p.stopRollback(donePivot)
	case run.RollingBack:
		p.rollBack(ctx)
	case run.Queued && (isPastPivot || !needsRollback):
		p.awaitTurn(ctx)
	case isPastPivot, !needsRollback:
		p.plan.Wait = verdictWait
		p.goForward(ctx)
	case pivotIsOpen:
		p.awaitPivot()
	default:
		p.rollBack(ctx)
	}
}

// hold has only the topmost held run of a tree ask for an operator, whose answer is for all.
func (p *planner) hold() {
	p.plan = Plan{State: Running}
	if p.run.RollingBack {
		p.plan.State = RollingBack
	}
	if p.run.Parent == nil || !p.run.Parent.IsHeld {
		p.plan.Wait.Cause = WaitsRestored
	}
}

// planner is one call of Plan.
type planner struct {
	workflow *Workflow
	run      Run
	tickets  map[string][]Ticket // by step, without the undos
	undos    map[Ref]Ticket
	private  map[*step]bool // see isPrivate
	input    *any           // see decodedInput
	results  decodedResults
	meter    *meter
	loadErr  error
	plan     Plan

	signals        map[string]string // those of the run that this plan has not dealt with
	output         string            // see giveOutput
	isStopping     bool              // see stopSteps
	endSeesPrivate bool              // see evaluateAtEnd

	omitsMissingResults bool // from a scope, in a replay
}

// failedStep returns the first step that is not optional and has failed, or "". In a rollback the
// withdrawn steps look the same, so the answer of the plan that began it is the one that counts.
func (p *planner) failedStep() string {
	if p.run.RollingBack || p.run.Ending {
		return ""
	}
	for _, s := range p.workflow.steps {
		if !s.Optional && slices.ContainsFunc(p.tickets[s.Name], Ticket.hasFailed) {
			return cmp.Or(p.stepFailedForGood(), s.Name)
		}
	}
	return p.stepFailedForGood()
}

// goForward starts the steps that are ready. They are sorted by their dependencies, so a step that is skipped lets the
// next one start in the same plan.
func (p *planner) goForward(ctx context.Context) {
	if p.run.RerunWait.Cause != "" {
		p.plan.State = Running
		p.plan.Wait = p.run.RerunWait
		return
	}
	allEnded := true
	isBusy := false
	for _, s := range p.workflow.steps {
		if p.isReady(s) {
			p.start(ctx, s)
		} else if p.isPrivate(s) {
			p.rebuild(ctx, s)
		}
		p.refreshPayloads(ctx, s)
		p.deliver(ctx, s)
		for _, t := range p.tickets[s.Name] {
			switch {
			case t.Status == Refused && s.Optional && !t.awaitsRetry:
				p.plan.Discard = append(p.plan.Discard, t)
			case t.needsPerson():
				p.waitForTicket(t)
			case s.Workflow != "" && t.Status == Unsent && !p.isSetUp(s):
				p.wait(Wait{Cause: WaitsNoEffect, Ref: t.Ref, Detail: s.Workflow})
			case t.Status == Unsent, t.Status == InFlight, t.Status == Waiting:
				isBusy = true
			}
		}
		allEnded = allEnded && p.hasEnded(s)
	}

	p.plan.State = Running
	switch {
	case allEnded:
		p.complete(ctx)
	case isBusy, p.plan.IsPartial, p.plan.Wait.Cause != "":
	default: // all that is left depends on a step that has failed
		p.plan.State = Failed
	}
}

// isReady reports whether a step has not begun, and all before it have ended.
func (p *planner) isReady(s *step) bool {
	if len(p.tickets[s.Name]) > 0 && !p.lacksElements(s) {
		return false
	}
	return p.haveEnded(s.parents)
}

func (p *planner) haveEnded(steps []*step) bool {
	return !slices.ContainsFunc(steps, func(s *step) bool { return !p.hasEnded(s) })
}

// hasEnded reports whether the steps after s may start.
func (p *planner) hasEnded(s *step) bool {
	for _, t := range p.tickets[s.Name] {
		succeeded := p.isAccepted(s, t) || t.Status == Skipped || t.Status == Empty
		mayFail := s.Optional && (t.hasFailed() || t.Verdict == Fails)
		if !succeeded && !mayFail {
			return false
		}
	}
	return len(p.tickets[s.Name]) > 0 && !p.lacksElements(s)
}

// start adds all tickets of a step that is ready, or none.
func (p *planner) start(ctx context.Context, s *step) {
	tickets, pass, wait := p.ticketsOf(ctx, s)
	if wait == nil && p.lacksElements(s) {
		tickets, wait = p.withoutKept(s, tickets)
	}
	if wait != nil {
		p.wait(*wait)
		return
	}
	if pass == Waiting {
		p.moveSignalStep(s, Waiting)
		return
	}
	if pass != "" {
		p.pass(s, pass)
		return
	}
	if s.Workflow != "" {
		p.run.Descendants += len(tickets)
	}
	p.plan.Add = append(p.plan.Add, tickets...)
	for _, t := range tickets {
		p.tickets[s.Name] = append(p.tickets[s.Name], Ticket{Ref: t.Ref, Status: Unsent})
	}
	slices.SortFunc(p.tickets[s.Name], func(a, b Ticket) int { return a.Item - b.Item }) // some may have been kept
}

func (p *planner) pass(s *step, status Status) {
	note := Ticket{Ref: Ref{Step: s.Name}, Status: status}
	p.plan.Pass = append(p.plan.Pass, note)
	p.tickets[s.Name] = []Ticket{note}
}

// ticketsOf returns a step's tickets, or the status with which it passes without any, or the reason why it must wait.
func (p *planner) ticketsOf(ctx context.Context, s *step) (tickets []NewTicket, pass Status, wait *Wait) {
	if p.run.Crashes {
		return nil, "", &Wait{Cause: WaitsCrashes, Ref: Ref{Step: s.Name}}
	}
	isWanted, wait := p.isWanted(ctx, s)
	if wait != nil {
		return nil, "", wait
	}
	if !isWanted {
		return nil, Skipped, nil
	}
	if s.Signal != "" {
		return nil, Waiting, nil
	}
	return p.requestsOf(ctx, s)
}

// requestsOf is ticketsOf for a step that is wanted, and waits for no signal.
func (p *planner) requestsOf(ctx context.Context, s *step) (tickets []NewTicket, pass Status, wait *Wait) {
	elements, wait := p.elements(ctx, s)
	if wait != nil {
		return nil, "", wait
	}
	if len(elements) == 0 {
		return nil, Empty, nil
	}
	if !p.isSetUp(s) {
		return nil, "", &Wait{Cause: WaitsNoEffect, Ref: Ref{Step: s.Name}, Detail: s.ticketType()}
	}
	addsChildren := s.Workflow != "" && (len(p.tickets[s.Name]) == 0 || p.lacksElements(s))
	if addsChildren && p.run.Descendants+len(elements) > MaxDescendants {
		return nil, "", &Wait{Cause: WaitsTreeLimit, Ref: Ref{Step: s.Name}}
	}
	payloads, wait := p.payloads(ctx, s, elements)
	if wait != nil {
		return nil, "", wait
	}
	notBefore, wait := p.notBefore(ctx, s)
	if wait != nil {
		return nil, "", wait
	}
	for i, payload := range payloads {
		t := NewTicket{Ref: Ref{Step: s.Name, Item: i}, Effect: s.ticketType(), Payload: payload, Delay: s.delay, NotBefore: notBefore, Parallel: s.Parallel}
		if wait := p.checkPayload(t); wait != nil {
			return nil, "", wait
		}
		t.RefusalIsFinal = p.workflow.definition.RefusalIsFinal(s.Step)
		t.Pivot = s.Pivot
		t.StartsChild = s.Workflow != ""
		t.Private = p.isPrivate(s)
		if s.keepsElements() {
			t.Element = encode(elements[i])
		}
		tickets = append(tickets, t)
	}
	return tickets, "", nil
}

func (s Step) keepsElements() bool { return s.Each != "" && (s.Undo != "" || s.FailWhen != "") }

func (s Step) ticketType() string { return cmp.Or(s.Effect, s.Workflow) }

func (p *planner) isSetUp(s *step) bool {
	return p.run.Effects[s.Effect] || p.run.Workflows[s.Workflow]
}

// wait keeps the first reason of a plan. A step that lacks memory may fit once the plan's other payloads are stored.
func (p *planner) wait(w Wait) {
	if w.Cause == WaitsMemory && len(p.plan.Add) > 0 {
		p.plan.IsPartial = true
		return
	}
	isFirstOwnCause := p.plan.Wait.Cause == WaitsChild && w.Cause != WaitsChild // a child's is listed under that child
	outranks := w.Cause != WaitsChild && w.Cause.urgency() > p.plan.Wait.Cause.urgency()
	if p.plan.Wait.Cause == "" || isFirstOwnCause || outranks {
		p.plan.Wait = w
	}
}

// urgency puts a cause that needs a decision before those that can end by themselves.
func (c WaitCause) urgency() int {
	switch c {
	case WaitsStalled:
		return 0
	case WaitsBlocked:
		return 1
	}
	return 2
}

func (p *planner) waitForTicket(t Ticket) {
	causes := map[Status]WaitCause{InDoubt: WaitsInDoubt, Parked: WaitsParked, Refused: WaitsRefused}
	switch t.Child {
	case "":
		p.wait(Wait{Cause: causes[t.Status], Ref: t.Ref})
	case ChildWaits:
		p.wait(Wait{Cause: WaitsChild, Ref: t.Ref})
	default:
		p.wait(Wait{Cause: WaitsChildFailed, Ref: t.Ref})
	}
}

func (t Ticket) needsPerson() bool {
	return t.Status == InDoubt || t.Status == Parked || t.Status == Refused
}

// hasFailed is true of DoneLate and Abandoned too, since the run has gone on as if it had not happened.
func (t Ticket) hasFailed() bool {
	return !t.awaitsRetry && slices.Contains([]Status{Refused, Discarded, TimedOut, DoneLate, Abandoned}, t.Status)
}

func (t Ticket) hasHappened() bool { return t.Status == Done || t.Status == DoneLate }
