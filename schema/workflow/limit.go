package workflow

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/itchyny/gojq"
)

const (
	mostMaxRuns   = 1_000_000
	maxLimitValue = 255 // bytes
)

func (c *compiler) compileLimit(w *Workflow) {
	d := w.definition
	w.maxRunsBy = c.expression(w.end, "max-runs-by", d.MaxRunsBy, "input")
	isLimited := d.MaxRuns != 0
	switch {
	case d.MaxRuns < 0 || d.MaxRuns > mostMaxRuns:
		c.refuse(w.end, "max-runs", "max-runs must be a number from 1 to %d", mostMaxRuns)
	case !isLimited && d.MaxRunsBy != "":
		c.refuse(w.end, "max-runs-by", "max-runs-by needs max-runs, the number of runs that each value may have under way")
	case isLimited && d.Exclusive != "":
		c.refuse(w.end, "max-runs", "max-runs and exclusive both say how many runs are under way: leave one out")
	case isLimited && d.Again != "":
		c.refuse(w.end, "max-runs", "max-runs excludes again, since endless chains would hold every place: limit a child workflow instead")
	}
}

// awaitTurn is the plan of a queued run. A limited one first needs the value in whose queue it waits.
func (p *planner) awaitTurn(ctx context.Context) {
	p.plan.State = Running
	if !p.run.LacksLimitValue {
		return
	}
	value, wait := p.limitValue(ctx)
	if wait != nil {
		p.wait(*wait)
		return
	}
	p.plan.LimitValue = &value
}

// FreesPlace reports whether the cause lies in one run's own data, as a rejected address does. A few such runs must not stop all
// others of their queue.
func (c WaitCause) FreesPlace() bool {
	return slices.Contains([]WaitCause{WaitsRefused, WaitsParked, WaitsExpression, WaitsIrreversible, WaitsChild, WaitsChildFailed}, c)
}

// isIdle is Plan.IsIdle.
func (p *planner) isIdle() bool {
	if !p.plan.Wait.Cause.FreesPlace() || len(p.plan.Add) > 0 {
		return false
	}
	isBlocked := p.stepsFullOfWaitingChildren()
	isOpen := func(t Ticket) bool {
		if t.Child == ChildWaits {
			return !p.run.ChildrenAreIdle
		}
		return (t.Status == Unsent && !isBlocked[t.Step]) || t.Status == InFlight || t.Status == InDoubt
	}
	return !slices.ContainsFunc(p.run.Tickets, isOpen)
}

// stepsFullOfWaitingChildren has the steps whose Parallel lets no further child start before an operator acts.
func (p *planner) stepsFullOfWaitingChildren() map[string]bool {
	waiting, isFull := map[string]int{}, map[string]bool{}
	for _, t := range p.run.Tickets {
		if t.Child == ChildWaits {
			waiting[t.Step]++
		}
	}
	for _, s := range p.workflow.steps {
		isFull[s.Name] = s.Parallel > 0 && waiting[s.Name] >= s.Parallel
	}
	return isFull
}

// needsPlace reports whether the plan goes forward. A run that stops needs no place, not even for its undos.
func (p *planner) needsPlace() bool {
	return p.plan.State == Running && p.run.mayGoForward() && !p.plan.IsIdle
}

// requeue plans a run as if it were in its queue again.
func (w *Workflow) requeue(ctx context.Context, run Run) Plan {
	run.LacksPlace = false
	run.Queued = true
	plan := w.Plan(ctx, run)
	plan.Requeues = true
	return plan
}

// limitValue sees no personal data of a shop's buyer, since pages show the value.
func (p *planner) limitValue(ctx context.Context) (string, *Wait) {
	e := p.workflow.maxRunsBy
	if e == nil {
		return "", nil
	}
	if p.run.Crashes {
		return "", &Wait{Cause: WaitsCrashes}
	}
	value, wait := p.evaluate(ctx, p.workflow.end, e, 2*MaxPayload)
	if wait != nil {
		return "", wait
	}
	text, err := limitText(value)
	if err == nil {
		return text, nil
	}
	if p.readsPrivate(p.workflow.end, e) {
		err = fmt.Errorf("%w. It sees no personal data of a buyer", err)
	}
	return "", e.waitFor(Ref{}, err)
}

// limitText gives 17, 17.0 and "17" the same text, since two clients may write one account's id differently.
func limitText(value any) (string, error) {
	text, isString := value.(string)
	if gojq.TypeOf(value) == "number" {
		text = shortestNumber(encode(value))
	} else if !isString {
		return "", fmt.Errorf("it must give a number or a string, and gives %s", kindOf(value))
	}
	if len(text) > maxLimitValue {
		return "", fmt.Errorf("it gives %d bytes, and the limit is %d", len(text), maxLimitValue)
	}
	if strings.ContainsRune(text, 0) { // PostgreSQL can't store it
		return "", errors.New(`it gives a string with the character \u0000`)
	}
	return strings.ToValidUTF8(text, "?"), nil
}

// shortestNumber leaves an integer as it is, since a float would round a long id.
func shortestNumber(literal string) string {
	if !strings.ContainsAny(literal, ".eE") {
		return literal
	}
	number, err := strconv.ParseFloat(literal, 64)
	if err != nil { // out of range
		return literal
	}
	return strconv.FormatFloat(number, 'f', -1, 64)
}
