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

// maxOutput leaves room for the other members of an EndTicket, which may be the input of a run.
const maxOutput = MaxPayload / 2

func (c *compiler) compileEnd(w *Workflow) {
	d := w.definition
	c.duration(w.end, "deadline", d.Deadline)
	if d.Output != "" || d.OnEnd != "" {
		w.output = c.expression(w.end, "output", cmp.Or(d.Output, ".steps"), "input", "steps", "errors")
	}
}

// complete ends a run whose steps have all ended, unless its Output fails. A default output that can't be built is left out,
// so that a result which nobody has asked for needs no operator.
func (p *planner) complete(ctx context.Context) {
	output, wait := p.buildOutput(ctx)
	hasExpression := p.workflow.definition.Output != ""
	if wait != nil && hasExpression {
		p.plan.State = Running
		p.wait(*wait)
		return
	}
	p.plan.State = Completed
	p.output = output
	if hasExpression { // the default is stored already, as the steps' results
		p.plan.Output = output
	}
}

func (p *planner) buildOutput(ctx context.Context) (string, *Wait) {
	e := p.workflow.output
	if e == nil {
		return "", nil
	}
	if p.run.Crashes {
		return "", &Wait{Cause: WaitsCrashes}
	}
	value, wait := p.evaluate(ctx, p.workflow.end, e, MaxPayload)
	if wait != nil {
		return "", wait
	}
	output := encode(value)
	if len(output) > maxOutput {
		return "", e.waitFor(Ref{}, fmt.Errorf("it gives more than %d KiB", maxOutput>>10))
	}
	if p.run.Mask != nil {
		return p.run.Mask(output), nil
	}
	return output, nil
}

// announceEnd gives every plan of an ended run its EndTicket. The ticket's key has the state, so a repeat adds nothing.
func (p *planner) announceEnd() {
	d := p.workflow.definition
	if d.OnEnd == "" || !p.plan.State.Ended() {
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
	payload := fmt.Sprintf(`{"run":%s,"workflow":%s,"state":%q,"output":%s,"failed_step":%s,"error":%s}`,
		encode(p.run.Key), encode(d.Name), p.plan.State, cmp.Or(p.output, "null"), encode(failedStep), encode(failure.value()))
	p.plan.OnEnd = &EndTicket{Type: d.OnEnd, Payload: payload}
}

// cancellation returns nil unless one has ended the run.
func (p *planner) cancellation() *Failure {
	switch {
	case p.plan.State == Cancelled && p.run.PastDeadline:
		return &Failure{Cause: "deadline"}
	case p.plan.State == Cancelled, p.run.Ending:
		return &Failure{Cause: "cancelled"}
	}
	return nil
}
