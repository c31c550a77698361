package queue

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"comanda/schema/workflow"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// RunStatus is a snapshot of a run.
type RunStatus struct {
	// ID is the number by which the console and "comanda runs" know it.
	ID int64

	// State is "not_started", "running", "rolling_back", "completed", or one of those of [RunError].
	State string

	// Ended says that the run has completed, or that Err is set.
	Ended bool

	// Err is nil unless the run has ended without completing.
	Err *RunError

	// WaitsFor is why the run needs an operator, such as "in_doubt" or "refused". It is "" while the run goes on by itself or
	// waits for a signal. The only cause of an ended run is "uncompensated", until "comanda runs dismiss" clears it.
	WaitsFor string

	// Results has the result of each step that has one, by the step's name. [Result] decodes it.
	Results map[string]json.RawMessage

	// StaysDone names the steps that are done and not compensated, once the run has ended without completing.
	StaysDone []string

	// RerunKey is the key under which an operator has started the run again, or "". Signals and cancellations go on to that run,
	// while Status and Await tell of this one.
	RerunKey string

	// OldDefinition says that the run is unfinished, and that its workflow has changed since. "comanda runs refresh" gives it today's.
	OldDefinition bool
}

// RunError is the outcome of a run that has ended without completing. Find it with [errors.As].
type RunError struct {
	// State is "rolled_back" or "cancelled" if the undos were sent. With "failed", the steps that were done still stand.
	State string

	// Incomplete says that an operator has discarded an undo, so its step still stands.
	Incomplete bool

	// Step names the step that has failed, or is "".
	Step string

	// Cause is "rejected", "timeout", "fail_when" or "discarded" for a step, and otherwise "cancelled", "deadline" or "dropped".
	Cause string

	// Status is the HTTP status of a rejection, or 0.
	Status int

	// Message is the text of the function's error, the service's response, or an operator's reason. It may be "".
	Message string
}

// Error gives the state, the step and the cause in one line.
func (e *RunError) Error() string {
	text := "the run has ended as " + e.State
	if e.Incomplete {
		text += ", with an undo left out"
	}
	return joinDetails(text, e.Step, e.Cause, e.Message)
}

func joinDetails(parts ...string) string {
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), ": ")
}

// Status reads the run with all its results, and does not wait. It returns [ErrNotFound] or [ErrPruned] if there is no such run.
// For an unknown key it needs a connection of [Config.AppDB], so do not call it inside a transaction on that.
func (r Run[I, O]) Status(ctx context.Context) (RunStatus, error) {
	s, err := afterAppDB(ctx, r.queue, func() (snapshot, error) { return r.read(ctx, wholeStory) })
	if err != nil {
		return RunStatus{}, fmt.Errorf("read the run %.100q: %w", r.key, err)
	}
	s.status.Results, _ = s.story.Results()
	return s.status, nil
}

// Result decodes the result of a step. R is a slice for a step with Each, and a pointer for one that may be skipped. It returns
// [ErrNotFound] while the step has no result, and [ErrInvalid] if that does not decode.
func Result[R any](status RunStatus, step string) (result R, err error) {
	text := status.Results[step]
	if text == nil {
		return result, fmt.Errorf("the result of step %.64q: %w", step, ErrNotFound)
	}
	result, err = decode[R](text)
	if err != nil {
		return result, fmt.Errorf("the result of step %.64q: %w", step, err)
	}
	return result, nil
}

// snapshot is what one transaction has read of a run.
type snapshot struct {
	status     RunStatus     // without Results
	story      runs.RunStory // empty before the run has started
	workflow   string
	isAtRest   bool // it has ended, or needs an operator
	waitDetail string
}

func (s snapshot) hasResult(step string) bool {
	return s.status.Results[step] != nil && s.story.ResultStands(step)
}

// lacksStep reports whether the run has started, and its definition has no such step. "" names none.
func (s snapshot) lacksStep(step string) bool {
	steps := s.story.Definition.Steps
	return step != "" && len(steps) > 0 && !slices.ContainsFunc(steps, func(defined workflow.Step) bool { return defined.Name == step })
}

// detailOf says why the ticket at which a run waits is not done, or is "".
func (s snapshot) detailOf(run runs.Run) string {
	for _, ticket := range s.story.Steps {
		if ticket.Ref == (workflow.Ref{Step: run.WaitsStep, Item: run.WaitsItem, Undo: run.WaitsUndo}) {
			return ticket.Detail
		}
	}
	return ""
}

// storyReader reads as much of a run's story as its caller needs.
type storyReader func(tx *outbox.Tx, run runs.Run) (runs.RunStory, error)

func wholeStory(tx *outbox.Tx, run runs.Run) (runs.RunStory, error) {
	return runs.In(tx).RunStory(run.ID)
}

// outline leaves out large results.
func outline(tx *outbox.Tx, run runs.Run) (runs.RunStory, error) {
	return runs.In(tx).RunOutline(run.ID)
}

func (r Run[I, O]) read(ctx context.Context, readStory storyReader) (s snapshot, err error) {
	if !isPossibleKey(r.key) {
		return s, errUnknownKey
	}
	err = r.queue.current().DB.View(ctx, func(tx *outbox.Tx) (err error) {
		s, err = readSnapshot(tx, r.key, readStory)
		return err
	})
	if err != nil {
		return snapshot{}, err
	}
	if s.workflow != r.workflow.Name {
		return snapshot{}, fmt.Errorf("%w: the key belongs to %.64q, and not to %s", ErrNotFound, s.workflow, r.workflow.Name)
	}
	return s, nil
}

func readSnapshot(tx *outbox.Tx, key string, readStory storyReader) (s snapshot, err error) {
	run, err := runs.In(tx).RunByKey(key)
	if errors.Is(err, outbox.ErrNotFound) {
		return readUnstarted(tx, key)
	}
	if err != nil {
		return s, err
	}
	s = snapshot{workflow: run.Workflow, status: RunStatus{ID: run.ID, State: string(run.State), Ended: run.State.Ended(), RerunKey: run.RerunAs,
		OldDefinition: run.OldDefinition}}
	var atRest []string
	err = tx.Together(
		func() (err error) { s.story, err = readStory(tx, run); return err },
		func() (err error) { atRest, err = runs.In(tx).RunsAtRest([]string{key}); return err })
	if err != nil {
		return s, err
	}
	s.isAtRest = len(atRest) > 0
	s.status.StaysDone = s.story.StaysDone()
	if s.isAtRest {
		s.status.WaitsFor = string(run.WaitsFor)
		s.waitDetail = joinDetails(run.WaitsStep, s.status.WaitsFor, cmp.Or(run.WaitsDetail, s.detailOf(run)))
	}
	failure, err := runs.In(tx).RunFailure(s.story)
	if failure != nil {
		s.status.Err = &RunError{State: s.status.State, Incomplete: run.Incomplete, Step: run.FailedStep,
			Cause: failure.Cause, Status: failure.Status, Message: failure.Message}
	}
	return s, err
}

// readUnstarted reads the ticket that is to start a run.
func readUnstarted(tx *outbox.Tx, key string) (snapshot, error) {
	t, err := findTicket(tx, key)
	if err != nil {
		return snapshot{}, err
	}
	s := snapshot{workflow: t.EffectType, status: RunStatus{ID: t.ID, State: "not_started"}, isAtRest: true}
	switch t.Status {
	case outbox.StatusPending, outbox.StatusProcessing:
		s.isAtRest = false
	case outbox.StatusDiscarded:
		s.status.State = string(workflow.Cancelled)
		s.status.Ended = true
		s.status.Err = &RunError{State: s.status.State, Cause: "cancelled", Message: t.Detail}
	case outbox.StatusDone:
		return s, fmt.Errorf("%w: the key belongs to a ticket of %.64q that has started no run", ErrNotFound, t.EffectType)
	default:
		s.status.WaitsFor = string(workflow.WaitsParked)
		s.waitDetail = t.Detail
	}
	return s, nil
}
