// Package compensation tells an operator what a cancellation or a discard does to the steps of runs.
package compensation

import (
	"slices"

	"comanda/schema/workflow"
	"comanda/store/runs"
)

// Outcome is what becomes of a step when its run is stopped.
type Outcome string

// The outcomes.
const (
	PivotDone    Outcome = "pivot_done"     // it stays done, and nothing is compensated
	PivotOpen    Outcome = "pivot_open"     // it is in flight or in doubt, and decides whether anything is compensated
	Undone       Outcome = "undone"         // it is done, and is compensated
	UndoneIfDone Outcome = "undone_if_done" // the same for a step in flight or in doubt
	Stays        Outcome = "stays"          // it is done, and is not compensated
	StaysIfDone  Outcome = "stays_if_done"  // the same for a step in flight or in doubt
	Withdrawn    Outcome = "withdrawn"      // it is never sent
)

// Outcomes has the order in which they are told.
var Outcomes = []Outcome{PivotDone, PivotOpen, Undone, UndoneIfDone, Stays, StaysIfDone, Withdrawn}

// Forecast counts a run's tickets by step and by their outcome if the run is stopped now. It leaves out those that were
// discarded or compensated earlier.
func Forecast(story runs.RunStory) map[string]map[Outcome]int64 {
	steps := map[string]workflow.Step{}
	counts := map[string]map[Outcome]int64{}
	for _, step := range story.Definition.Steps {
		steps[step.Name] = step
		counts[step.Name] = map[Outcome]int64{}
	}
	undos := map[workflow.Ref]workflow.Status{}
	for _, t := range story.Steps {
		if t.Undo && isNamedAsLost(story, t) {
			t.Status = workflow.Discarded
		}
		if t.Undo {
			undos[workflow.Ref{Step: t.Step, Item: t.Item}] = t.Status
		}
	}
	compensates := rollsBack(story)
	for _, t := range story.Steps {
		undo := undos[t.Ref]
		if t.Undo || isNamedAsLost(story, t) || undo == workflow.Done || undo == workflow.DoneLate {
			continue
		}
		step := steps[t.Step]
		if step.OnlyWakes { // it leaves nothing behind
			continue
		}
		getsUndo := compensates && step.Undo != "" && undo != workflow.Discarded
		ifDone, ifOpen := Stays, StaysIfDone
		if step.Pivot {
			ifDone, ifOpen = PivotDone, PivotOpen
		} else if getsUndo {
			ifDone, ifOpen = Undone, UndoneIfDone
		}
		if step.Pivot && story.PivotIsUnreached && (t.Status == workflow.InFlight || t.Status == workflow.InDoubt) {
			t.Status = workflow.Unsent
		}
		switch t.Status {
		case workflow.Done, workflow.DoneLate:
			counts[t.Step][ifDone]++
		case workflow.InFlight, workflow.InDoubt, workflow.Abandoned:
			counts[t.Step][ifOpen]++
		case workflow.Unsent, workflow.Parked, workflow.Refused:
			counts[t.Step][Withdrawn]++
		}
	}
	for _, step := range story.Definition.Steps {
		if compensates && step.Undo != "" && HasKeptSignal(story, step) {
			counts[step.Name][Undone]++
		}
	}
	return counts
}

// isNamedAsLost reports whether a cancellation must name a ticket's step, and then counts the ticket as not happened.
func isNamedAsLost(story runs.RunStory, t runs.RunStep) bool {
	return t.LacksRow && t.Step == story.WaitsStep
}

// NeverSent names the steps that do not go out, or not for all their elements, if the run is stopped now.
func NeverSent(story runs.RunStory) (names []string) {
	forecast := Forecast(story)
	for _, step := range story.Definition.Steps {
		hasBegun := slices.ContainsFunc(story.Steps, func(t runs.RunStep) bool { return t.Step == step.Name })
		isUnsent := !hasBegun || forecast[step.Name][Withdrawn] > 0
		if isUnsent && step.Signal == "" {
			names = append(names, step.Name)
		}
	}
	return names
}

// HasKeptSignal reports whether a step's signal has come, and the step has not taken it yet.
func HasKeptSignal(story runs.RunStory, step workflow.Step) bool {
	return step.Signal != "" && slices.Contains(story.KeptSignals, step.Signal)
}

func rollsBack(story runs.RunStory) bool { return DonePivot(story) == "" && !IsEnding(story.Run) }

// ContinueRollsBack reports whether a run waits with a question after which RunContinue compensates its steps.
func ContinueRollsBack(story runs.RunStory) bool {
	failsByChild := story.WaitsFor == workflow.WaitsChildFailed && failureRollsBack(story)
	return story.WaitsFor == workflow.WaitsIrreversible || failsByChild
}

// DiscardRollsBack reports whether a run waits for the retry of a step, and rolls back if that ticket is discarded instead.
func DiscardRollsBack(story runs.RunStory) bool {
	awaitsRetry := story.WaitsFor == workflow.WaitsRefused || story.WaitsFor == workflow.WaitsParked
	return awaitsRetry && story.State == workflow.Running && failureRollsBack(story)
}

// failureRollsBack reports whether a run compensates its steps if the step at which it waits fails.
func failureRollsBack(story runs.RunStory) bool {
	return !stepNamed(story, story.WaitsStep).Optional && story.Definition.HasUndo() && rollsBack(story)
}

// stepNamed returns the zero value for a name that the run's definition lacks.
func stepNamed(story runs.RunStory, name string) workflow.Step {
	for _, step := range story.Definition.Steps {
		if step.Name == name {
			return step
		}
	}
	return workflow.Step{}
}

// IsEnding reports whether an operator has ended a run without a rollback, and it has not failed yet.
func IsEnding(r runs.Run) bool { return r.State == workflow.Running && r.Cancelled }

// DonePivot names a pivot that the run has passed, or is "".
func DonePivot(story runs.RunStory) string { return pivotIn(story, workflow.Done, workflow.DoneLate) }

// BlockingPivot names the pivot in flight or in doubt because of which the run can't be cancelled, or is "".
func BlockingPivot(story runs.RunStory) string {
	if story.PivotIsPresumed && story.WaitsFor != workflow.WaitsLostRow {
		return ""
	}
	return openPivot(story)
}

// openPivot names the pivot whose outcome decides whether the run can be rolled back, or is "".
func openPivot(story runs.RunStory) string {
	if story.State != workflow.Running || !rollsBack(story) || story.PivotIsUnreached {
		return ""
	}
	return pivotIn(story, workflow.InFlight, workflow.InDoubt)
}

func pivotIn(story runs.RunStory, statuses ...workflow.Status) string {
	for _, step := range story.Definition.Steps {
		matches := func(t runs.RunStep) bool {
			return t.Step == step.Name && slices.Contains(statuses, t.Status) && !isNamedAsLost(story, t)
		}
		if step.Pivot && slices.ContainsFunc(story.Steps, matches) {
			return step.Name
		}
	}
	return ""
}
