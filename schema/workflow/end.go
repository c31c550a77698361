package workflow

import (
	"cmp"
	"context"
	"fmt"
	"slices"
)

// EndTicket tells a definition's OnEnd how a run has ended.
type EndTicket struct {
	Type    string
	Payload string // JSON
}

// maxOutput leaves room for the other members of an EndTicket, which may be the input of a run. Only OnEndInput can take the ticket
// beyond MaxPayload. An effect still gets it whole, and the ticket of a workflow goes to review.
const maxOutput = MaxPayload / 2

func (c *compiler) compileEnd(w *Workflow) {
	d := w.definition
	c.duration(w.end, "deadline", d.Deadline)
	w.output = c.expression(w.end, "output", cmp.Or(d.Output, ".steps"), "input", "steps", "errors")
	w.again = c.expression(w.end, "again", d.Again, "input", "steps", "errors")
	if d.OnEndInput && d.OnEnd == "" {
		c.refuse(w.end, "on-end-input", "on-end-input needs on-end, the effect or workflow that gets the input")
	}
	if !slices.Contains([]string{"", "queue", "skip", "latest"}, d.Exclusive) {
		c.refuse(w.end, "exclusive", `exclusive must be "queue", "skip" or "latest", not %.50q`, d.Exclusive)
	}
}

// complete ends a run whose steps have all ended, unless its Again or its Output fails. Only the last run of a chain has an output.
func (p *planner) complete(ctx context.Context) {
	next, wait := p.nextRun(ctx)
	if wait == nil && next == nil {
		wait = p.giveOutput(ctx)
	}
	if wait != nil {
		p.wait(*wait)
		return
	}
	p.plan.State = Completed
	p.plan.Next = next
}

// nextRun returns nil at the end of a chain. PrivateMembers join each run anew, so that a corrected address reaches it.
func (p *planner) nextRun(ctx context.Context) (*NewTicket, *Wait) {
	e := p.workflow.again
	if e == nil {
		return nil, nil
	}
	input, wait := p.evaluateAtEnd(ctx, e, MaxPayload, p.run.InputIsPrivate)
	if wait != nil {
		return nil, wait
	}
	switch input {
	case "null":
		return nil, nil
	case "true", "false": // a condition in its place would never stop
		return nil, e.waitFor(Ref{}, fmt.Errorf("it gives %s, and must give the next run's input, or null to stop", input))
	}
	name := p.workflow.definition.Name
	if !p.run.Workflows[name] && !p.isStopping {
		return nil, &Wait{Cause: WaitsNoEffect, Detail: name}
	}
	return &NewTicket{Effect: name, Payload: input, Private: p.run.hasPrivateData()}, nil
}

func (p *planner) mayStartNextRun() bool {
	goesOn := p.plan.State == Running && !p.run.Ending
	return p.plan.Next != nil || (goesOn && p.workflow.again != nil)
}

// giveOutput leaves out a default output that can't be built, so that a result which nobody reads needs no operator.
func (p *planner) giveOutput(ctx context.Context) *Wait {
	d := p.workflow.definition
	isChild := p.run.Parent != nil
	if d.Output == "" && d.OnEnd == "" && !isChild {
		return nil
	}
	limit := maxOutput
	if isChild {
		limit = MaxResult
	}
	output, wait := p.evaluateAtEnd(ctx, p.workflow.output, limit, isChild)
	p.output = output
	if isChild && p.run.hasPrivateData() { // it is left out if it can't do without that data
		p.output, _ = p.evaluateAtEnd(ctx, p.workflow.output, limit, false)
	}
	if refusal := p.checkEndTicket(); wait == nil && refusal != nil {
		return refusal
	}
	if isChild {
		p.plan.Result = output
	}
	if d.Output == "" { // the default is stored already, as the steps' results
		return nil
	}
	p.plan.Output = p.output
	return wait
}

// checkEndTicket keeps a run from completing with an output that its OnEnd would refuse. No refresh can fix the output afterwards.
func (p *planner) checkEndTicket() *Wait {
	d := p.workflow.definition
	if d.OnEnd == "" || d.Members == NeedsNoMembers || p.run.CheckPayload == nil {
		return nil
	}
	err := p.run.CheckPayload(d.OnEnd, p.endPayload(Completed, nil, nil, ""))
	if err == nil {
		return nil
	}
	return &Wait{Cause: WaitsExpression, Detail: fmt.Sprintf("output: %s does not take it: %s", d.OnEnd, err)}
}

// evaluateAtEnd returns JSON of at most limit bytes. Only a value that is erased with the personal data may have any.
func (p *planner) evaluateAtEnd(ctx context.Context, e *expression, limit int, isErasable bool) (string, *Wait) {
	p.endSeesPrivate = isErasable
	if p.run.Crashes {
		return "", &Wait{Cause: WaitsCrashes}
	}
	value, wait := p.evaluate(ctx, p.workflow.end, e, MaxPayload)
	if wait != nil {
		return "", wait
	}
	text := encode(value)
	if len(text) > limit {
		return "", e.waitFor(Ref{}, fmt.Errorf("it gives more than %d KiB", limit>>10))
	}
	if isErasable {
		return text, nil
	}
	return p.mask(text), nil
}

// announceEnd gives every plan of an ended run its EndTicket. The ticket's key has the state, so a repeat adds nothing.
func (p *planner) announceEnd() {
	d := p.workflow.definition
	if d.OnEnd == "" || !p.plan.State.Ended() || p.plan.Next != nil {
		return
	}
	var failedStep any
	failure := p.cancellation()
	name := cmp.Or(p.plan.FailedStep, p.run.FailedStep)
	i := slices.IndexFunc(p.workflow.steps, func(s *step) bool { return s.Name == name })
	if i >= 0 && p.plan.State != Completed {
		failedStep = name
		failure = cmp.Or(p.failureOf(p.workflow.steps[i]), failure)
	}
	p.plan.OnEnd = &EndTicket{Type: d.OnEnd, Payload: p.endPayload(p.plan.State, failedStep, failure, p.staysDoneMember())}
}

func (p *planner) endPayload(state State, failedStep any, failure *Failure, staysDoneMember string) string {
	var inputMember string
	if p.workflow.definition.OnEndInput {
		inputMember = `,"input":` + p.run.publicInput()
	}
	return fmt.Sprintf(`{"run":%s,"workflow":%s,"state":%q,"output":%s,"failed_step":%s,"error":%s%s%s}`,
		encode(cmp.Or(p.run.FirstKey, p.run.Key)), encode(p.workflow.definition.Name), state, cmp.Or(p.output, "null"),
		encode(failedStep), encode(failure.value()), staysDoneMember, inputMember)
}

// cancellation returns nil unless one has ended the run.
func (p *planner) cancellation() *Failure {
	switch {
	case p.plan.State == Cancelled && p.run.PastDeadline:
		return &Failure{Cause: "deadline"}
	case p.plan.State == Cancelled && p.run.Dropped:
		return &Failure{Cause: "dropped"}
	case p.plan.State == Cancelled, p.run.Ending:
		return &Failure{Cause: "cancelled"}
	}
	return nil
}
