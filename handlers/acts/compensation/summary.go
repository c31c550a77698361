package compensation

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"comanda/schema/workflow"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// A summary reads no further run once it has reached either bound.
const (
	mostRuns    = 200
	mostTickets = 10_000
)

// Summary adds up the forecasts of the runs that an act stops. It is zero for an act that stops none.
type Summary struct {
	RolledBack int    `json:"rolled_back"` // runs
	Steps      []Step `json:"steps,omitempty"`
	Unexamined int    `json:"unexamined,omitempty"` // further runs, which may be rolled back too

	// NeverSent has the steps that a cancellation withdraws or does not begin. Their outcome is Withdrawn.
	NeverSent []Step `json:"never_sent,omitempty"`

	OnEnd []string `json:"on_end,omitempty"` // the effects and workflows that get a ticket once the stopped runs have ended
}

// Step is the number of runs in which a step has an outcome.
type Step struct {
	Workflow string  `json:"workflow"`
	Name     string  `json:"step"`
	Outcome  Outcome `json:"outcome"`
	Runs     int     `json:"runs"`
}

// OfRun is the summary of cancelling one run.
func OfRun(story runs.RunStory) (s Summary) {
	s.addRun(story)
	return s
}

// OfTree is OfRun with the other runs that the cancellation stops.
func OfTree(tx *outbox.Tx, story runs.RunStory) (Summary, error) {
	if len(relatives(story)) == 0 {
		return OfRun(story), nil
	}
	return OfCancel(tx, []int64{story.ID})
}

// OfCancel is the summary of cancelling some runs, and of what that does to their trees.
func OfCancel(tx *outbox.Tx, runs []int64) (s Summary, err error) {
	err = s.examine(tx, runs, s.addRun)
	return s, err
}

// OfDismissal names the steps that the first of some ended runs have left done.
func OfDismissal(tx *outbox.Tx, runIDs []int64) (s Summary, err error) {
	err = s.examine(tx, runIDs, func(story runs.RunStory) []reached {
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
	err = s.examine(tx, runIDs, func(story runs.RunStory) []reached { return s.addDiscard(story, isDiscarded) })
	s.NeverSent = nil // it would name the discarded steps themselves
	return s, err
}

// reached is a run that an act reaches, directly or through its tree.
type reached struct {
	run         int64
	isStopped   bool  // by its parent
	isEnding    bool  // with isStopped: without a rollback
	failedChild int64 // whose rollback rejects its step
}

// relatives are the unfinished children of a run that stops, and the parent of one that rolls back.
func relatives(story runs.RunStory) (all []reached) {
	compensates := rollsBack(story)
	if story.ParentID != 0 && compensates {
		all = append(all, reached{run: story.ParentID, failedChild: story.ID})
	}
	for _, t := range story.Steps {
		if t.Child == workflow.ChildRuns || t.Child == workflow.ChildWaits {
			all = append(all, reached{run: t.ChildID, isStopped: true, isEnding: !compensates})
		}
	}
	return all
}

// examine calls add for each run within the bounds, follows the relatives that it returns, and counts the others.
func (s *Summary) examine(tx *outbox.Tx, runIDs []int64, add func(runs.RunStory) []reached) error {
	var all []reached
	isListed := map[int64]bool{}
	list := func(more ...reached) {
		for _, r := range more {
			if !isListed[r.run] {
				isListed[r.run] = true
				all = append(all, r)
			}
		}
	}
	for _, id := range runIDs {
		list(reached{run: id})
	}
	ticketsRead := 0
	for i := 0; i < len(all); i++ {
		if i == mostRuns || ticketsRead >= mostTickets {
			s.Unexamined += len(all) - i
			break
		}
		r := all[i]
		story, err := runs.In(tx).RunOutline(r.run)
		if err != nil {
			return fmt.Errorf("read run %d: %w", r.run, err)
		}
		ticketsRead += len(story.Steps)
		switch {
		case r.isStopped:
			story.Cancelled = story.Cancelled || r.isEnding
			list(s.addChild(story)...)
		case r.failedChild != 0:
			list(s.addRejection(story, r.failedChild)...)
		default:
			list(add(story)...)
		}
	}
	return nil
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
	goesForward := story.State == workflow.Running && !story.Cancelled
	if failsRun && goesForward && story.Definition.HasUndo() {
		return s.addRun(story)
	}
	if failsRun && goesForward {
		s.addOnEnd(story)
	}
	for _, name := range slices.Sorted(maps.Keys(losesUndo)) {
		s.Steps = counted(s.Steps, story.Workflow, name, Stays)
	}
	return nil
}

// addChild is for a run whose parent stops. One that has reached its pivot goes on, unless the parent ends without a rollback.
func (s *Summary) addChild(story runs.RunStory) []reached {
	hasReachedPivot := DonePivot(story) != "" || openPivot(story) != ""
	if hasReachedPivot && !story.Cancelled {
		return s.addOutcomes(story)
	}
	return s.addRun(story)
}

func (s *Summary) addOnEnd(story runs.RunStory) {
	if name := story.Definition.OnEnd; name != "" && !slices.Contains(s.OnEnd, name) {
		s.OnEnd = append(s.OnEnd, name)
	}
}

func (s *Summary) addRun(story runs.RunStory) []reached {
	s.addOnEnd(story)
	for _, name := range NeverSent(story) {
		s.NeverSent = counted(s.NeverSent, story.Workflow, name, Withdrawn)
	}
	return s.addOutcomes(story)
}

func (s *Summary) addOutcomes(story runs.RunStory) []reached {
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
	return relatives(story)
}

// counted adds one run to a step's count.
func counted(steps []Step, workflowName, name string, outcome Outcome) []Step {
	for i, step := range steps {
		if step.Workflow == workflowName && step.Name == name && step.Outcome == outcome {
			steps[i].Runs++
			return steps
		}
	}
	return append(steps, Step{Workflow: workflowName, Name: name, Outcome: outcome, Runs: 1})
}
