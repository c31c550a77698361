package workflow

import (
	"cmp"
	"slices"
	"strings"

	"comanda/schema/jq"
)

// Without the replaced file, nothing says which path a run has taken in the lost database. The run may repeat its steps only if it
// has no other path. An exactly-once step gives its first result again, so only a timer, a signal, a rejection or a result that is
// asked anew can lead to other exactly-once steps. A rollback is another question, which every restored run with an undo asks.

// Choice is what a run may have decided otherwise in a lost database.
type Choice struct {
	Workflow string      `json:"workflow"`
	Cause    ChoiceCause `json:"cause"`
	Source   string      `json:"source,omitempty"` // the step with that cause; "" for a deadline and for a deploy
	Step     string      `json:"step,omitempty"`   // that depends on it, or that a deploy has changed; "" for the end of the run
}

// ChoiceCause is what can turn out otherwise. These words are stored, and shown by the API.
type ChoiceCause string

// The causes.
const (
	ByTimeout   ChoiceCause = "timeout"
	ByDeadline  ChoiceCause = "deadline"
	ByClock     ChoiceCause = "clock" // an expression reads now
	BySignal    ChoiceCause = "signal"
	ByRejection ChoiceCause = "rejection"
	ByResult    ChoiceCause = "result"
	ByDeploy    ChoiceCause = "deploy"
)

// Gap is the time of which a database knows nothing, with the settings of today. Times are Unix milliseconds.
type Gap struct {
	From, To    int64
	AtLeastOnce map[string]bool // by effect
	Workflows   Catalog
}

// Standing is how far a run had come at the beginning of a Gap. The zero value is for a run that had not started.
type Standing struct {
	Tickets []Ticket         // without the undos
	DueAt   map[string]int64 // by step: the end of its delay or its timeout. "" is the deadline
}

// OpenChoice returns the first choice that a run may have reached within a gap, or nil.
func (w *Workflow) OpenChoice(gap Gap, standing Standing) *Choice {
	f := choiceFinder{workflow: w, gap: gap, dueAt: standing.DueAt, tickets: map[string][]Ticket{}, steps: map[*step]openStep{}}
	for _, t := range standing.Tickets {
		f.tickets[t.Step] = append(f.tickets[t.Step], t)
		f.isPastPivot = f.isPastPivot || (t.Status == Done && w.definition.step(t.Step).Pivot)
	}
	choice := f.find()
	if choice == (Choice{}) {
		return nil
	}
	choice.Workflow = w.definition.Name
	return &choice
}

// DeployChoice returns nil if another version of the workflow differs only in payloads. The zero value is no version of it.
func (w *Workflow) DeployChoice(gap Gap, other Definition) *Choice {
	for _, change := range Changes(other, w.definition) {
		isHarmless := func(key string) bool {
			isInputOfBranch := key == "payload" && gap.branches(w.definition.step(change.Step).Workflow)
			return (key == "payload" || key == "undo-payload") && !isInputOfBranch
		}
		if change.Added || change.Removed || len(slices.DeleteFunc(change.Keys, isHarmless)) > 0 {
			return &Choice{Workflow: w.definition.Name, Cause: ByDeploy, Step: change.Step}
		}
	}
	return nil
}

// choiceFinder is one call of OpenChoice. Its functions return the zero Choice for none.
type choiceFinder struct {
	workflow    *Workflow
	gap         Gap
	dueAt       map[string]int64
	tickets     map[string][]Ticket
	isPastPivot bool
	steps       map[*step]openStep // those that are examined
}

// openStep is what the later steps can't rely on.
type openStep struct {
	result, failure Choice // why .steps.NAME and .errors.NAME may have been others
	endsAt          int64  // at the earliest
}

func (f *choiceFinder) find() Choice {
	for _, s := range f.workflow.steps {
		if choice := f.examine(s); choice != (Choice{}) {
			return choice
		}
	}
	return cmp.Or(f.choiceOfDeadline(), f.choiceAtEnd())
}

func (f *choiceFinder) examine(s *step) Choice {
	beginsAt := f.earliestEnd(s.parents)
	if beginsAt > f.gap.To || f.hasEnded(s) {
		f.steps[s] = openStep{endsAt: beginsAt}
		return Choice{}
	}
	var ofStart Choice // whether it has tickets, and which
	if len(f.tickets[s.Name]) == 0 {
		ofStart = cmp.Or(f.choiceIn(s, s.when), f.choiceIn(s, s.each))
		if f.gap.branches(s.Workflow) {
			ofStart = cmp.Or(ofStart, f.choiceIn(s, s.payload))
		}
	}
	if ofStart != (Choice{}) && f.gap.actsOnce(s.Step) {
		return ofStart.deciding(s.Name)
	}

	open := openStep{result: cmp.Or(ofStart, f.choiceOfResult(s)), endsAt: f.endOfDelay(s, beginsAt)}
	var ofVerdict Choice
	if s.failWhen != nil {
		ofVerdict = cmp.Or(open.result, f.choiceIn(s, s.failWhen))
	}
	ofFailure := f.choiceOfFailure(s, beginsAt)
	if s.Optional {
		open.failure = cmp.Or(ofStart, ofVerdict, ofFailure)
		open.result = cmp.Or(open.result, open.failure)
	}
	f.steps[s] = open
	if s.Optional || open.endsAt > f.gap.To {
		return Choice{}
	}
	if !f.stopsUnasked(s, ofFailure) {
		ofFailure = Choice{}
	}
	return f.choiceOfStop(s, cmp.Or(ofVerdict, ofFailure))
}

func (c Choice) deciding(step string) Choice {
	c.Step = step
	return c
}

func (f *choiceFinder) earliestEnd(steps []*step) int64 {
	at := f.gap.From
	for _, s := range steps {
		at = max(at, f.steps[s].endsAt)
	}
	return at
}

func (f *choiceFinder) hasEnded(s *step) bool {
	isOpen := func(t Ticket) bool {
		return t.needsPerson() || slices.Contains([]Status{Unsent, InFlight, Waiting}, t.Status)
	}
	return len(f.tickets[s.Name]) > 0 && !slices.ContainsFunc(f.tickets[s.Name], isOpen)
}

func (f *choiceFinder) endOfDelay(s *step, beginsAt int64) int64 {
	switch {
	case s.Signal != "":
		return beginsAt
	case len(f.tickets[s.Name]) > 0:
		return max(beginsAt, f.dueAt[s.Name])
	case s.when != nil, s.each != nil: // it may be skipped
		return beginsAt
	}
	return beginsAt + s.delay.Milliseconds()
}

// choiceIn is for an expression of a step, which may be nil.
func (f *choiceFinder) choiceIn(s *step, e *expression) Choice {
	if e == nil {
		return Choice{}
	}
	for _, earlier := range s.ancestors {
		open := f.steps[earlier]
		if open.failure != (Choice{}) && e.reads.Includes("errors", earlier.Name) {
			return open.failure
		}
		if open.result != (Choice{}) && e.reads.Includes("steps", earlier.Name) {
			return open.result
		}
	}
	if readsClock(e.source) {
		return Choice{Cause: ByClock, Source: s.Name}
	}
	return Choice{}
}

func readsClock(source string) bool { return strings.Contains(source, "now") && jq.Uses(source, "now") }

func (f *choiceFinder) choiceOfResult(s *step) Choice {
	switch {
	case s.Signal != "" && !s.OnlyWakes:
		return Choice{Cause: BySignal, Source: s.Name}
	case f.gap.isAskedAnew(s.Step), f.gap.anyStepBelow(s.Workflow, f.gap.mayTurnOutOtherwise):
		return Choice{Cause: ByResult, Source: s.Name}
	case s.Workflow != "" && len(f.tickets[s.Name]) == 0: // its output may be built from its input
		return f.choiceIn(s, s.payload)
	}
	return Choice{}
}

// choiceOfFailure leaves fail-when out.
func (f *choiceFinder) choiceOfFailure(s *step, beginsAt int64) Choice {
	switch {
	case s.Signal == "":
		return Choice{Cause: ByRejection, Source: s.Name}
	case s.Timeout == "":
		return Choice{}
	case cmp.Or(f.dueAt[s.Name], beginsAt+s.timeout.Milliseconds()) <= f.gap.To:
		return Choice{Cause: ByTimeout, Source: s.Name}
	}
	return Choice{Cause: BySignal, Source: s.Name} // it may have come only there
}

// stopsUnasked reports whether the failure of a required step may end only one of the two histories, with no question about it.
func (f *choiceFinder) stopsUnasked(s *step, failure Choice) bool {
	followsPivot := f.isPastPivot || slices.ContainsFunc(s.ancestors, func(earlier *step) bool { return earlier.Pivot })
	rollsBack := f.workflow.hasUndo && !followsPivot
	switch failure.Cause {
	case ByTimeout:
		return !rollsBack
	case ByRejection: // the rollback would not look for the steps that a lost database has sent behind it
		return rollsBack && f.gap.isAskedAnew(s.Step)
	}
	return false
}

// choiceOfStop returns the choice by which a required step may fail, if an exactly-once step or the ticket for OnEnd depends on that.
func (f *choiceFinder) choiceOfStop(s *step, choice Choice) Choice {
	if choice == (Choice{}) {
		return choice
	}
	for _, later := range f.workflow.steps {
		if later.dependsOn(s) && f.gap.actsOnce(later.Step) {
			return choice.deciding(later.Name)
		}
	}
	if f.endActsOnce() {
		return choice
	}
	return Choice{}
}

func (f *choiceFinder) endActsOnce() bool {
	onEnd := f.workflow.definition.OnEnd
	if _, isWorkflow := f.gap.Workflows[onEnd]; isWorkflow {
		return f.gap.actsOnce(Step{Workflow: onEnd})
	}
	return f.gap.actsOnce(Step{Effect: onEnd})
}

func (f *choiceFinder) choiceOfDeadline() Choice {
	d := f.workflow.definition
	dueAt := cmp.Or(f.dueAt[""], f.gap.From+d.DeadlineIn().Milliseconds())
	if d.Deadline == "" || f.workflow.hasUndo || f.isPastPivot || dueAt > f.gap.To {
		return Choice{}
	}
	for _, s := range f.workflow.steps {
		if !f.hasEnded(s) && f.gap.actsOnce(s.Step) {
			return Choice{Cause: ByDeadline, Step: s.Name}
		}
	}
	if f.endActsOnce() {
		return Choice{Cause: ByDeadline}
	}
	return Choice{}
}

// choiceAtEnd is about the runs that follow by Again or OnEnd. Each takes its input for certain.
func (f *choiceFinder) choiceAtEnd() (choice Choice) {
	w := f.workflow
	if f.earliestEnd(w.steps) > f.gap.To {
		return Choice{}
	}
	if slices.ContainsFunc(w.definition.Steps, f.gap.actsOnce) {
		choice = f.choiceIn(w.end, w.again)
	}
	if f.gap.branches(w.definition.OnEnd) && f.endActsOnce() {
		choice = cmp.Or(choice, f.choiceIn(w.end, w.output))
	}
	return choice
}

func (g Gap) isAskedAnew(s Step) bool { return s.ReadOnly || g.AtLeastOnce[s.Effect] }

// actsOnce reports whether a step, or a child of it, has an exactly-once effect.
func (g Gap) actsOnce(s Step) bool {
	isExactlyOnce := func(s Step) bool { return s.Effect != "" && !g.isAskedAnew(s) }
	return isExactlyOnce(s) || g.anyStepBelow(s.Workflow, isExactlyOnce)
}

func (g Gap) mayTurnOutOtherwise(s Step) bool {
	readsTime := slices.ContainsFunc([]string{s.When, s.Each, s.Payload, s.FailWhen}, readsClock)
	return s.Signal != "" || s.Optional || g.isAskedAnew(s) || readsTime
}

// branches reports whether the steps of a workflow may depend on its input. It is false for any other name.
func (g Gap) branches(name string) bool {
	isChain := func(s Step) bool { return g.Workflows[s.Workflow].Again != "" }
	decides := func(s Step) bool { return s.When != "" || s.Each != "" || s.FailWhen != "" || isChain(s) }
	return isChain(Step{Workflow: name}) || g.anyStepBelow(name, decides)
}

// anyStepBelow looks at the steps of a workflow and of its descendants. Its OnEnd and its Output count as a step.
func (g Gap) anyStepBelow(name string, matches func(Step) bool) bool {
	names := []string{name}
	for i := 0; i < len(names); i++ {
		d := g.Workflows[names[i]]
		end := Step{Effect: d.OnEnd}
		if _, isWorkflow := g.Workflows[d.OnEnd]; isWorkflow {
			end = Step{Workflow: d.OnEnd}
		}
		end.Payload = d.Output
		for _, s := range append(slices.Clip(d.Steps), end) {
			if matches(s) {
				return true
			}
			if !slices.Contains(names, s.Workflow) {
				names = append(names, s.Workflow)
			}
		}
	}
	return false
}
