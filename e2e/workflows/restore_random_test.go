package workflows

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"comanda/schema/workflow"
)

// This file draws the workflows of TestRestoreTakesNoSecondPath. Each is a row of decisions. A decision does one of its two jobs,
// "left" or "right", or a list of jobs, and names the job in its payload. So the services' books show a second path.

// decision is what chooses the job.
type decision string

const (
	nothing    decision = "nothing"
	delay      decision = "delay"
	wakeUp     decision = "wake-up"
	threshold  decision = "threshold"
	rejection  decision = "rejection"
	query      decision = "query"
	queryCheck decision = "query-check"
	passedOn   decision = "passed-on" // a query, by way of a child
	expiry     decision = "expiry"    // a timeout that fails the run
	list       decision = "list"
	clock      decision = "clock"
	timeout    decision = "timeout"
	approval   decision = "approval"
)

var decisions = []decision{nothing, nothing, nothing, delay, delay, wakeUp, wakeUp, threshold, threshold, rejection, query, queryCheck, passedOn, expiry, list, clock, timeout, approval}

func (d decision) hasSignal() bool {
	return d == wakeUp || d == expiry || d == timeout || d == approval
}

// block is one decision of a workflow. A deploy may change its last three fields.
type block struct {
	decision
	id      string
	isChild bool
	hasUndo bool

	suffix    string // of its steps' names
	threshold int
	note      int // in its payloads
}

// flow is a workflow with one run, which has the same name.
type flow struct {
	name     string
	blocks   []block
	isChain  bool // of two runs
	hasOnEnd bool
}

func drawFlow(dice *rand.Rand, name string) flow {
	f := flow{name: name, isChain: dice.IntN(5) == 0, hasOnEnd: dice.IntN(2) == 0}
	hasUndo := dice.IntN(4) == 0
	for i := range 1 + dice.IntN(3) {
		b := block{decision: decisions[dice.IntN(len(decisions))], id: fmt.Sprint("b", i), threshold: 100}
		if hasUndo && b.decision == expiry { // only the services can tell whether the lost database had rolled a run back
			b.decision = wakeUp
		}
		b.isChild = !b.hasSignal() && dice.IntN(4) == 0
		b.hasUndo = hasUndo && !b.isChild
		f.isChain = f.isChain && !b.hasSignal()
		f.blocks = append(f.blocks, b)
	}
	return f
}

// deployed returns the flow after a deploy, and whether a restored run may ask about that.
func (f flow) deployed(dice *rand.Rand) (next flow, mayAsk bool) {
	f.blocks = slices.Clone(f.blocks)
	b := &f.blocks[dice.IntN(len(f.blocks))]
	switch dice.IntN(8) {
	case 0:
		b.suffix = "-new"
	case 1, 2:
		b.threshold = 500
		return f, b.decision == threshold
	default:
		b.note++
		return f, b.decision == list // its requests no longer show whether the query has given the same elements
	}
	return f, true
}

func (f flow) definitions() []workflow.Definition {
	all := []workflow.Definition{{Name: f.name}}
	if f.isChain {
		all[0].Again = `if .input.round == 1 then .input + {round: 2} else null end`
	}
	if f.hasOnEnd {
		all[0].OnEnd, all[0].Output = "end", "null"
	}
	var before []string
	for _, b := range f.blocks {
		steps := b.steps()
		if b.isChild {
			child := workflow.Definition{Name: f.name + "-" + b.id, Steps: steps, Output: "null"}
			all = append(all, child)
			steps = []workflow.Step{{Name: b.id + b.suffix, Workflow: child.Name}}
		}
		var names []string
		for _, s := range steps {
			s.After = slices.Concat(s.After, before)
			all[0].Steps = append(all[0].Steps, s)
			names = append(names, s.Name)
		}
		before = names
	}
	return all
}

func (b block) payload(job string) string {
	return fmt.Sprintf(`{run: .input.run, round: .input.round, block: %q, job: %s, note: %d}`, b.id, job, b.note)
}

func (b block) job(name string) workflow.Step {
	s := workflow.Step{Name: b.id + name + b.suffix, Effect: "work", Payload: b.payload(fmt.Sprintf("%q", name))}
	if b.hasUndo {
		s.Undo, s.UndoPayload = "undo", s.Payload
	}
	return s
}

func (b block) steps() []workflow.Step {
	left, right := b.job("left"), b.job("right")
	source := workflow.Step{Name: b.id, Effect: "query", Payload: b.payload(`"query"`)}
	if b.hasSignal() {
		source = workflow.Step{Name: b.id, Signal: b.id}
	}
	either := func(condition string, first ...workflow.Step) []workflow.Step {
		left.When, right.When = condition, "("+condition+") | not"
		for _, s := range first {
			left.After, right.After = []string{s.Name}, []string{s.Name}
		}
		return append(first, left, right)
	}
	left.After = []string{source.Name}
	switch b.decision {
	case expiry:
		source.Timeout = "90m"
		return []workflow.Step{source, left}
	case passedOn:
		echo := workflow.Step{Name: b.id + "echo", Workflow: "echo", After: []string{b.id}, Payload: ".steps." + b.id}
		return either(".steps."+echo.Name+".yes", source, echo)
	case wakeUp:
		return []workflow.Step{source, left}
	case queryCheck:
		source.FailWhen = ".result.yes | not"
		return []workflow.Step{source, left}
	case list:
		left.Each, left.Payload, left.UndoPayload = ".steps."+b.id+".jobs", b.payload(".item"), ""
		if b.hasUndo {
			left.UndoPayload = left.Payload
		}
		return []workflow.Step{source, left}
	case query, approval:
		return either(".steps."+b.id+".yes", source)
	case timeout:
		source.Timeout, source.Optional = "90m", true
		return either(".errors."+b.id+" == null", source)
	}
	left.After = nil
	switch b.decision {
	case delay:
		left.Delay = "80m"
	case threshold:
		return either(fmt.Sprint(".input.total > ", b.threshold))
	case clock:
		return either(fmt.Sprint("now < ", newYearsNoon.Add(3*time.Hour).Unix()))
	case rejection:
		left.Effect, left.Optional = "card", true
		right.After, right.When = []string{left.Name}, fmt.Sprintf(".errors[%q] != null", left.Name)
		return []workflow.Step{left, right}
	}
	return []workflow.Step{left}
}
