package compensation

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"comanda/schema/workflow"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// Summary adds up the forecasts of the runs that an act stops. It is zero for an act that stops none.
type Summary struct {
	RolledBack int    `json:"rolled_back"` // runs
	Steps      []Step `json:"steps,omitempty"`
	Unexamined int    `json:"unexamined,omitempty"` // further runs, which may be rolled back too

	// NeverSent has the steps that a cancellation withdraws or does not begin. Their outcome is Withdrawn.
	NeverSent []Step `json:"never_sent,omitempty"`

	// MayAsk has the steps without an undo about which a rollback may ask an operator before it compensates the others.
	MayAsk []Step `json:"may_ask,omitempty"`

	OnEnd []string `json:"on_end,omitempty"` // the effects and workflows that get a ticket once the stopped runs have ended
}

// Step is the number of runs in which a step has an outcome.
type Step struct {
	Workflow string  `json:"workflow"`
	Name     string  `json:"step"`
	Outcome  Outcome `json:"outcome"`
	Runs     int     `json:"runs"`
}

// OfRun is the summary of rolling one run back.
func OfRun(story runs.RunStory) (s Summary) {
	s.addRun(story, false)
	return s.finished()
}

// OfTree is OfRun with the other runs that a cancellation stops. isConfirmed says that the operator confirms the done steps.
func OfTree(tx *outbox.Tx, story runs.RunStory, isConfirmed bool) (s Summary, err error) {
	if len(relatives(story, false)) > 0 {
		return OfCancel(tx, story.ID, isConfirmed)
	}
	s.addRun(story, isConfirmed && story.GoesForward())
	return s.finished(), nil
}

// OfCancel is OfTree for a run's id.
func OfCancel(tx *outbox.Tx, run int64, isConfirmed bool) (s Summary, err error) {
	err = s.examine(tx, []int64{run}, cancelling(isConfirmed))
	return s.finished(), err
}

func cancelling(isConfirmed bool) adder {
	return func(s *Summary, story runs.RunStory) []reached {
		return s.addRun(story, isConfirmed && story.GoesForward())
	}
}

// OfPreview is the summary of cancelling several runs. Its confirmation vouches for every step that stays done, so it leaves no run
// unexamined. It reads them in short transactions.
func OfPreview(ctx context.Context, database *outbox.DB, runIDs []int64) (s Summary, err error) {
	queue := newQueue(runIDs)
	for len(queue.waiting) > 0 {
		var part Summary
		var read int
		var found []reached
		err := database.View(ctx, func(tx *outbox.Tx) (err error) {
			part = Summary{}
			read, found, err = part.addSome(tx, queue.waiting, cancelling(true))
			return err
		})
		if err != nil {
			return Summary{}, err
		}
		s.merge(part)
		queue.advance(read, found)
	}
	return s.finished(), nil
}

// OfDismissal names the steps that the first of some ended runs have left done.
func OfDismissal(tx *outbox.Tx, runIDs []int64) (s Summary, err error) {
	err = s.examine(tx, runIDs, func(s *Summary, story runs.RunStory) []reached {
		for _, name := range story.StaysDone() {
			s.Steps = counted(s.Steps, story.Workflow, name, Stays)
		}
		return nil
	})
	s.Unexamined = 0 // it would say that those may be rolled back
	return s, err
}

// OfDiscard is the summary of discarding some steps and undos. It takes their idempotency keys by their ids.
func OfDiscard(tx *outbox.Tx, keys map[int64]string) (s Summary, err error) {
	var runIDs []int64
	isListed := map[string]bool{} // by the prefix that the keys of a run share
	for _, ticket := range slices.Sorted(maps.Keys(keys)) {
		prefix := outbox.StepKeyPrefix(keys[ticket])
		if isListed[prefix] {
			continue
		}
		if len(runIDs) == mostRuns {
			isListed[prefix] = true
			s.Unexamined++
			continue
		}
		run, err := runs.In(tx).RunOfTicket(ticket)
		if errors.Is(err, outbox.ErrNotFound) { // another program has given its ticket the key of a step
			continue
		}
		if err != nil {
			return s, fmt.Errorf("find the run of ticket %d: %w", ticket, err)
		}
		isListed[prefix] = true
		runIDs = append(runIDs, run.ID)
	}
	isDiscarded := func(t runs.RunStep) bool { return keys[t.TicketID] != "" }
	err = s.examine(tx, runIDs, func(s *Summary, story runs.RunStory) []reached { return s.addDiscard(story, isDiscarded) })
	s.NeverSent = nil // it would name the discarded steps themselves
	return s.finished(), err
}

// addRejection is for the parent of a child that rolls back.
func (s *Summary) addRejection(story runs.RunStory, child int64) []reached {
	i := slices.IndexFunc(story.Steps, func(t runs.RunStep) bool { return t.ChildID == child })
	if i < 0 || !rollsBack(story) {
		return nil
	}
	if stepNamed(story, story.Steps[i].Step).WaitsAtRejection() {
		return nil
	}
	story.Steps[i].Status = workflow.Refused
	return s.addDiscard(story, func(t runs.RunStep) bool { return t.ChildID == child })
}

func (s *Summary) addDiscard(story runs.RunStory, isLost func(runs.RunStep) bool) []reached {
	losesTicket := map[string]bool{}
	losesUndo := map[string]bool{}
	for _, t := range story.Steps {
		if !isLost(t) {
			continue
		}
		if t.Undo {
			losesUndo[t.Step] = true
		} else {
			losesTicket[t.Step] = true
		}
	}
	failsRun := slices.ContainsFunc(story.Definition.Steps, func(step workflow.Step) bool { return losesTicket[step.Name] && !step.Optional })
	if failsRun && story.GoesForward() && story.Definition.HasUndo() {
		return s.addRun(story, false)
	}
	if failsRun && story.GoesForward() {
		s.addOnEnd(story)
	}
	for _, name := range slices.Sorted(maps.Keys(losesUndo)) {
		s.Steps = counted(s.Steps, story.Workflow, name, Stays)
	}
	return nil
}

// addChild is for a run whose parent stops. One that has reached its pivot goes on, unless the parent ends without a rollback.
func (s *Summary) addChild(story runs.RunStory, isConfirmed bool) []reached {
	hasReachedPivot := DonePivot(story) != "" || openPivot(story) != ""
	if hasReachedPivot && !story.Cancelled {
		return s.addOutcomes(story, false)
	}
	return s.addRun(story, isConfirmed)
}

func (s *Summary) addOnEnd(story runs.RunStory) {
	if name := story.Definition.OnEnd; name != "" && !slices.Contains(s.OnEnd, name) {
		s.OnEnd = append(s.OnEnd, name)
	}
}

func (s *Summary) addRun(story runs.RunStory, isConfirmed bool) []reached {
	s.addOnEnd(story)
	for _, name := range NeverSent(story) {
		s.NeverSent = counted(s.NeverSent, story.Workflow, name, Withdrawn)
	}
	return s.addOutcomes(story, isConfirmed)
}

func (s *Summary) addOutcomes(story runs.RunStory, isConfirmed bool) []reached {
	if rollsBack(story) {
		s.RolledBack++
	}
	forecast := Forecast(story)
	for _, step := range story.Definition.Steps {
		for _, outcome := range Outcomes {
			if outcome != Withdrawn && forecast[step.Name][outcome] > 0 {
				s.Steps = counted(s.Steps, story.Workflow, step.Name, outcome)
			}
		}
	}
	for _, step := range story.Definition.Steps {
		if outcome := unconfirmedOutcome(story, step, isConfirmed); outcome != "" {
			s.MayAsk = counted(s.MayAsk, story.Workflow, step.Name, outcome)
		}
	}
	return relatives(story, isConfirmed)
}

// unconfirmedOutcome is Stays or StaysIfDone for a step about which a rollback may ask, and otherwise "".
func unconfirmedOutcome(story runs.RunStory, step workflow.Step, isConfirmed bool) (outcome Outcome) {
	concernsRollback := rollsBack(story) || story.ParentID != 0
	isOwnPivot := step.Pivot && story.ParentID == 0 // it ends the rollback
	if !concernsRollback || isOwnPivot || !story.Definition.MayHoldRollback(step) {
		return ""
	}
	for _, t := range story.Steps {
		if t.Step != step.Name || t.Undo || t.Acknowledged {
			continue
		}
		isDone := t.Status == workflow.Done || t.Status == workflow.DoneLate || t.Child == workflow.ChildLeftSteps || t.Child == workflow.ChildFailed
		isOpenRequest := t.Child == "" && (t.Status == workflow.InFlight || t.Status == workflow.InDoubt)
		switch {
		case isDone && !isConfirmed:
			return Stays
		case isOpenRequest:
			outcome = StaysIfDone
		}
	}
	return outcome
}

// finished drops MayAsk if nothing is to be compensated.
func (s Summary) finished() Summary {
	if !slices.ContainsFunc(s.Steps, func(step Step) bool { return step.Outcome == Undone || step.Outcome == UndoneIfDone }) {
		s.MayAsk = nil
	}
	return s
}

func (s *Summary) merge(other Summary) {
	s.RolledBack += other.RolledBack
	s.Steps = added(s.Steps, other.Steps...)
	s.NeverSent = added(s.NeverSent, other.NeverSent...)
	s.MayAsk = added(s.MayAsk, other.MayAsk...)
	for _, name := range other.OnEnd {
		if !slices.Contains(s.OnEnd, name) {
			s.OnEnd = append(s.OnEnd, name)
		}
	}
}

// counted adds one run to a step's count.
func counted(steps []Step, workflowName, name string, outcome Outcome) []Step {
	return added(steps, Step{Workflow: workflowName, Name: name, Outcome: outcome, Runs: 1})
}

func added(steps []Step, more ...Step) []Step {
	for _, one := range more {
		i := slices.IndexFunc(steps, func(s Step) bool { return s.Workflow == one.Workflow && s.Name == one.Name && s.Outcome == one.Outcome })
		if i < 0 {
			steps = append(steps, one)
			continue
		}
		steps[i].Runs += one.Runs
	}
	return steps
}
