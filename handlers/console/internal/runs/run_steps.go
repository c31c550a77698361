package runs

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"comanda/handlers/acts/compensation"
	"comanda/handlers/acts/runview"
	"comanda/handlers/console/internal/page"
	"comanda/schema/workflow"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// These keep a run's page small, however many elements and attempts its steps have. A ticket's own page shows all of it.
const (
	elementsOfAStep  = 3  // on the run's page
	elementsOnAPage  = 20 // on the step's own page
	attemptsOfAStep  = 5
	excerptBytes     = 600
	wholeResultBytes = 4 * workflow.MaxResult // leaves room for indentation
)

// stepState is how a step, or one of its elements, stands. Its word is run.step.STATE.
type stepState string

const (
	stepUndoStuck stepState = "undo_stuck"
	stepInDoubt   stepState = "in_doubt"
	stepStopped   stepState = "stopped"
	stepRefused   stepState = "refused"
	stepNoResult  stepState = "no_result" // and its run waits for that
	stepRetrying  stepState = "retrying"
	stepInFlight  stepState = "in_flight"
	stepUndoing   stepState = "undoing"
	stepPending   stepState = "pending"
	stepWaiting   stepState = "waiting" // for its signal
	stepTimedOut  stepState = "timed_out"
	stepWaited    stepState = "waited"     // its whole timeout, for a signal that only wakes
	stepNotUndone stepState = "not_undone" // a person has discarded its undo
	stepFailed    stepState = "failed"
	stepDone      stepState = "done"
	stepUndone    stepState = "undone"
	stepAbandoned stepState = "abandoned"
	stepDiscarded stepState = "discarded"
	stepSkipped   stepState = "skipped"
	stepEmpty     stepState = "empty"
	stepNotBegun  stepState = "not_begun"
	stepNotRun    stepState = "not_run" // and it never will be
)

// stepLook tells a state by a symbol and a colour, beside its word.
type stepLook struct {
	State  stepState
	Symbol string
	Tone   string // a class of the style sheet
}

// StepLooks has the most urgent state first. A step is in the first state that one of its elements is in.
var StepLooks = []stepLook{
	{stepUndoStuck, "!", "bad"},
	{stepInDoubt, "?", "bad"},
	{stepStopped, "!", "bad"},
	{stepRefused, "✕", "bad"},
	{stepNoResult, "?", "bad"},
	{stepRetrying, "↻", "warn"},
	{stepInFlight, "▶", "info"},
	{stepUndoing, "↩", "warn"},
	{stepPending, "○", "info"},
	{stepWaiting, "○", "info"},
	{stepNotUndone, "!", "warn"},
	{stepFailed, "✕", "warn"},
	{stepTimedOut, "✕", "warn"},
	{stepAbandoned, "?", "grey"},
	{stepDone, "✓", "good"},
	{stepWaited, "✓", "good"},
	{stepUndone, "↩", "grey"},
	{stepDiscarded, "–", "grey"},
	{stepSkipped, "»", "grey"},
	{stepEmpty, "»", "grey"},
	{stepNotBegun, "…", "idle"},
	{stepNotRun, "–", "idle"},
}

func (s stepState) rank() int {
	return slices.IndexFunc(StepLooks, func(look stepLook) bool { return look.State == s })
}

// StepOfRun is a step of a run's definition with its tickets.
type StepOfRun struct {
	workflow.Step
	RunID int64
	State stepState
	Shown []stepElement

	hasKeptSignal bool
	all           []stepElement // by index; a step without `each` has one
}

// stepElement is one ticket of a step, with its undo.
type stepElement struct {
	State stepState
	Do    *stepTicket
	Undo  *stepTicket // may be nil
}

// stepTicket is a ticket of a run. Only one that is shown has the fields after RunStep.
type stepTicket struct {
	runs.RunStep
	Ticket outbox.Ticket
	Tries  []outbox.Attempt
	Supply string // the form for its missing result, or ""
}

// excerptUpTo is the beginning of some JSON, indented.
func excerptUpTo(text string, mostBytes int) (shown string, isCut bool) {
	shown, whole := page.Indented([]byte(text), mostBytes)
	if !whole {
		shown += " …"
	}
	return shown, !whole
}

// stepsOf returns a run's steps, each after those that it depends on.
func stepsOf(story runs.RunStory) []StepOfRun {
	elements := elementsOf(story)
	var steps []StepOfRun
	for _, step := range inDependencyOrder(story.Definition.Steps) {
		s := StepOfRun{Step: step, RunID: story.ID, all: elements[step.Name], hasKeptSignal: compensation.HasKeptSignal(story, step)}
		s.State = s.stateIn(story.Run)
		steps = append(steps, s)
	}
	return steps
}

// inDependencyOrder keeps the order of the settings where it can. A stored definition has no cycle.
func inDependencyOrder(steps []workflow.Step) (sorted []workflow.Step) {
	isVisited := map[string]bool{}
	var visit func(workflow.Step)
	visit = func(step workflow.Step) {
		if isVisited[step.Name] {
			return
		}
		isVisited[step.Name] = true
		for _, other := range steps {
			if slices.Contains(step.After, other.Name) {
				visit(other)
			}
		}
		sorted = append(sorted, step)
	}
	for _, step := range steps {
		visit(step)
	}
	return sorted
}

// elementsOf pairs each ticket with its undo, by the name of their step.
func elementsOf(story runs.RunStory) map[string][]stepElement {
	undos := map[workflow.Ref]*stepTicket{}
	for _, t := range story.Steps {
		if t.Undo {
			undos[workflow.Ref{Step: t.Step, Item: t.Item}] = &stepTicket{RunStep: t}
		}
	}
	onlyWakes := map[string]bool{}
	for _, step := range story.Definition.Steps {
		onlyWakes[step.Name] = step.OnlyWakes
	}
	all := map[string][]stepElement{}
	for _, t := range story.Steps {
		if t.Undo {
			continue
		}
		e := stepElement{Do: &stepTicket{RunStep: t}, Undo: undos[t.Ref]}
		e.State = e.stateIn(story.Run)
		if e.State == stepTimedOut && onlyWakes[t.Step] {
			e.State = stepWaited
		}
		all[t.Step] = append(all[t.Step], e)
	}
	return all
}

func (e stepElement) stateIn(run runs.Run) stepState {
	if e.Undo != nil {
		return stateOfUndo(e.Undo.Status)
	}
	isWithRelay := e.Do.Status == workflow.Unsent || e.Do.Status == workflow.InFlight
	if isWithRelay && e.Do.Attempts > 0 && e.Do.DueAt > 0 {
		return stepRetrying
	}
	switch e.Do.Status {
	case workflow.Unsent:
		return stepPending
	case workflow.InFlight:
		return stepInFlight
	case workflow.InDoubt:
		return stepInDoubt
	case workflow.Refused:
		return stepRefused
	case workflow.Waiting:
		return stepWaiting
	case workflow.TimedOut:
		return stepTimedOut
	case workflow.Abandoned:
		return stepAbandoned
	case workflow.Skipped:
		return stepSkipped
	case workflow.Empty:
		return stepEmpty
	case workflow.Discarded:
		wasTried := e.Do.Attempts > 0 || e.Do.ChildID != 0
		if e.Do.Step == run.FailedStep && wasTried {
			return stepFailed
		}
		return stepDiscarded
	case workflow.Done, workflow.DoneLate:
		isAwaitedStep := run.WaitsFor == workflow.WaitsMissingResult && run.WaitsStep == e.Do.Step
		if isAwaitedStep && e.Do.lacksResult() {
			return stepNoResult
		}
		if e.Do.Verdict == workflow.Fails {
			return stepFailed
		}
		return stepDone
	}
	return stepStopped
}

func stateOfUndo(status workflow.Status) stepState {
	switch status {
	case workflow.Done, workflow.DoneLate:
		return stepUndone
	case workflow.Discarded:
		return stepNotUndone
	case workflow.Unsent, workflow.InFlight:
		return stepUndoing
	}
	return stepUndoStuck
}

func (s StepOfRun) stateIn(run runs.Run) stepState {
	cannotBePlanned := run.WaitsFor.IsOfExpression() || run.WaitsFor == workflow.WaitsNoEffect
	switch {
	case cannotBePlanned && run.WaitsStep == s.Name && run.WaitsUndo:
		return stepUndoStuck
	case cannotBePlanned && run.WaitsStep == s.Name:
		return stepStopped
	case len(s.all) > 0:
		return slices.MinFunc(s.all, byUrgency).State
	case run.State == workflow.Running && !run.Cancelled, run.WaitsFor == workflow.WaitsLatePivot:
		return stepNotBegun
	}
	return stepNotRun
}

func byUrgency(a, b stepElement) int { return cmp.Compare(a.State.rank(), b.State.rank()) }

// showMostUrgent chooses the elements for the run's page, so that one which holds up a thousand others is among them.
func (s *StepOfRun) showMostUrgent() {
	if s.elements() == 0 {
		return
	}
	sorted := slices.SortedStableFunc(slices.Values(s.all), byUrgency)
	s.Shown = sorted[:min(len(sorted), elementsOfAStep)]
}

// hasTicket is also true if that ticket is of an earlier run.
func (t *stepTicket) hasTicket() bool {
	return t.TicketID != 0 || (t.KeptFrom != 0 && t.Status == workflow.Done)
}

// elements is the number of the step's tickets, without their undos.
func (s StepOfRun) elements() int {
	if len(s.all) == 0 || !s.all[0].Do.hasTicket() {
		return 0
	}
	return len(s.all)
}

// stateCount is how many elements of a step are in a state.
type stateCount struct {
	State stepState
	N     int64
}

// counts has the most urgent state first.
func (s StepOfRun) counts() (counts []stateCount) {
	byState := map[stepState]int64{}
	for _, e := range s.all {
		byState[e.State]++
	}
	for _, look := range StepLooks {
		if byState[look.State] > 0 {
			counts = append(counts, stateCount{look.State, byState[look.State]})
		}
	}
	return counts
}

// shownTickets are those of the shown elements, and their undos.
func shownTickets(steps []StepOfRun) (all []*stepTicket) {
	for _, s := range steps {
		for _, e := range s.Shown {
			all = append(all, e.Do)
			if e.Undo != nil {
				all = append(all, e.Undo)
			}
		}
	}
	return all
}

func readShownTickets(tx *outbox.Tx, run runs.RunStory, steps []StepOfRun) error {
	var reads []func() error
	for _, t := range shownTickets(steps) {
		if t.hasTicket() {
			reads = append(reads, func() error { return t.read(tx, run) })
		}
	}
	return tx.Together(reads...)
}

func (t *stepTicket) read(tx *outbox.Tx, run runs.RunStory) (err error) {
	if t.lacksResult() && !run.State.Ended() {
		t.Supply = supplyPath(run.ID, t.Ref)
	}
	t.Result, err = readResult(tx, run, t.RunStep)
	if err != nil {
		return err
	}
	if t.KeptFrom != 0 {
		return nil
	}
	t.Ticket, err = tx.LightTicket(t.TicketID)
	if errors.Is(err, outbox.ErrNotFound) { // another program has deleted it, and the run must still be shown
		return nil
	}
	if err != nil {
		return err
	}
	t.Tries, err = tx.Attempts(t.TicketID)
	return err
}

// readResult is for a ticket that is shown. A page reads no other large result.
func readResult(tx *outbox.Tx, story runs.RunStory, t runs.RunStep) (string, error) {
	if !t.Unread {
		return t.Result, nil
	}
	results, err := runs.In(tx).StepResults(story, t.Ref, 1)
	return results[t.Ref], err
}

// lacksResult reports whether the ticket is done without a result. Nothing reads that of an undo.
func (t *stepTicket) lacksResult() bool {
	return runview.HasHappened(t.Status) && t.Result == "" && !t.Unread && !t.Undo
}

// stepLabel names a ticket's step, and the index of its element as `comanda runs supply --item` takes it: "notify[3]".
func stepLabel(d workflow.Definition, ref workflow.Ref) string {
	hasElements := slices.ContainsFunc(d.Steps, func(s workflow.Step) bool { return s.Name == ref.Step && s.Each != "" })
	if !hasElements {
		return ref.Step
	}
	return fmt.Sprintf("%s[%d]", ref.Step, ref.Item)
}
