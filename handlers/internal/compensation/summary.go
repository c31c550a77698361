package compensation

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"comanda/schema/workflow"
	"comanda/store"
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
}

// Step is the number of runs in which a step has an outcome.
type Step struct {
	Workflow string  `json:"workflow"`
	Name     string  `json:"step"`
	Outcome  Outcome `json:"outcome"`
	Runs     int     `json:"runs"`
}

// OfRun is the summary of cancelling one run.
func OfRun(story store.RunStory) (s Summary) {
	s.addRun(story)
	return s
}

// OfTree is OfRun with the unfinished descendants.
func OfTree(tx *store.Tx, story store.RunStory) (s Summary, err error) {
	err = s.examine(tx, s.addRun(story), s.addRun)
	return s, err
}

// OfChildren is the part of OfTree that concerns the descendants.
func OfChildren(tx *store.Tx, story store.RunStory) (s Summary, err error) {
	err = s.examine(tx, cancelledChildren(story), s.addRun)
	return s, err
}

// cancelledChildren are those that the run's rollback cancels.
func cancelledChildren(story store.RunStory) (ids []int64) {
	if !rollsBack(story) {
		return nil
	}
	for _, t := range story.Steps {
		if t.Child == workflow.ChildRuns || t.Child == workflow.ChildWaits {
			ids = append(ids, t.ChildID)
		}
	}
	return ids
}

// OfCancel is the summary of cancelling some runs.
func OfCancel(tx *store.Tx, runs []int64) (s Summary, err error) {
	err = s.examine(tx, runs, s.addRun)
	return s, err
}

// OfDiscard is the summary of discarding some steps and undos. It takes their idempotency keys by their ids.
func OfDiscard(tx *store.Tx, keys map[int64]string) (s Summary, err error) {
	var runs []int64
	isListed := map[string]bool{} // by the prefix that the keys of a run share
	for _, ticket := range slices.Sorted(maps.Keys(keys)) {
		prefix := store.StepKeyPrefix(keys[ticket])
		if isListed[prefix] {
			continue
		}
		if len(runs) == mostRuns {
			isListed[prefix] = true
			s.Unexamined++
			continue
		}
		run, err := tx.RunOfTicket(ticket)
		if errors.Is(err, store.ErrNotFound) { // another program has given its ticket the key of a step
			continue
		}
		if err != nil {
			return s, fmt.Errorf("find the run of ticket %d: %w", ticket, err)
		}
		isListed[prefix] = true
		runs = append(runs, run.ID)
	}
	err = s.examine(tx, runs, func(story store.RunStory) []int64 { return s.addDiscard(story, keys) })
	return s, err
}

// examine calls add for each run within the bounds, and counts the others. add returns further runs to examine.
func (s *Summary) examine(tx *store.Tx, runs []int64, add func(store.RunStory) []int64) error {
	ticketsRead := 0
	runs = slices.Clone(runs)
	for i := 0; i < len(runs); i++ {
		id := runs[i]
		if i == mostRuns || ticketsRead >= mostTickets {
			s.Unexamined += len(runs) - i
			break
		}
		story, err := tx.RunOutline(id)
		if err != nil {
			return fmt.Errorf("read run %d: %w", id, err)
		}
		ticketsRead += len(story.Steps)
		isListed := func(child int64) bool { return slices.Contains(runs, child) }
		runs = append(runs, slices.DeleteFunc(add(story), isListed)...)
	}
	return nil
}

func (s *Summary) addDiscard(story store.RunStory, keys map[int64]string) (children []int64) {
	losesTicket := map[string]bool{}
	losesUndo := map[string]bool{}
	for _, t := range story.Steps {
		if keys[t.TicketID] == "" {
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
	for _, name := range slices.Sorted(maps.Keys(losesUndo)) {
		s.count(story.Workflow, name, Stays)
	}
	return nil
}

func (s *Summary) addRun(story store.RunStory) (children []int64) {
	if rollsBack(story) {
		s.RolledBack++
	}
	forecast := Forecast(story)
	for _, step := range story.Definition.Steps {
		for _, outcome := range Outcomes {
			if outcome != Withdrawn && forecast[step.Name][outcome] > 0 {
				s.count(story.Workflow, step.Name, outcome)
			}
		}
	}
	return cancelledChildren(story)
}

func (s *Summary) count(workflowName, name string, outcome Outcome) {
	for i, step := range s.Steps {
		if step.Workflow == workflowName && step.Name == name && step.Outcome == outcome {
			s.Steps[i].Runs++
			return
		}
	}
	s.Steps = append(s.Steps, Step{Workflow: workflowName, Name: name, Outcome: outcome, Runs: 1})
}
