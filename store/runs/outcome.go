package runs

import (
	"bytes"
	"encoding/json"
	"slices"

	"comanda/schema/workflow"
)

// Results has a member for each step that has ended and whose whole result is known, so a null in it is a real null. output
// is nil unless the run has completed and no part of it is missing.
func (s RunStory) Results() (results map[string]json.RawMessage, output json.RawMessage) {
	results = map[string]json.RawMessage{}
	for _, step := range s.Definition.Steps {
		result := s.resultOf(step)
		if result != nil {
			results[step.Name] = result
		}
	}
	if s.Definition.Output != "" {
		return results, validJSON(s.Output)
	}
	isFinal := s.State == workflow.Completed && s.NextID == 0
	if !isFinal || len(results) < len(s.Definition.Steps) {
		return results, nil
	}
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(results) // each is valid JSON
	return results, bytes.TrimSpace(text.Bytes())
}

// resultOf is what the steps after one read. It is nil while the step has not ended, if it has failed, and if a part is missing.
func (s RunStory) resultOf(step workflow.Step) []byte {
	var results [][]byte
	for _, row := range s.Steps {
		if row.Step != step.Name || row.Undo {
			continue
		}
		result := row.value(step)
		standsForStep := row.TicketID == 0 || step.Each == ""
		if result == nil || standsForStep {
			return result
		}
		results = append(results, result)
	}
	if results == nil {
		return nil
	}
	return slices.Concat([]byte("["), bytes.Join(results, []byte(",")), []byte("]"))
}

func (row RunStep) value(step workflow.Step) []byte {
	lacksSignal := row.TicketID == 0 && row.Status != workflow.Waiting
	hasFailed := slices.Contains([]workflow.Status{workflow.Refused, workflow.Discarded, workflow.DoneLate, workflow.Abandoned}, row.Status)
	switch {
	case row.Status == workflow.Empty:
		return []byte("[]")
	case row.Status == workflow.Refused && step.WaitsAtRejection(): // a retry may still give it a result
		return nil
	case row.Status == workflow.Skipped, step.Optional && (hasFailed || lacksSignal):
		return []byte("null")
	case row.Status == workflow.Done, row.Status == workflow.DoneLate:
		return validJSON(row.Result)
	}
	return nil
}

func validJSON(text string) []byte {
	if !json.Valid([]byte(text)) {
		return nil
	}
	return []byte(text)
}

// RunFailure returns nil unless the run has ended without completing.
func (tx *Tx) RunFailure(s RunStory) (*workflow.Failure, error) {
	switch {
	case !s.State.Ended(), s.State == workflow.Completed:
		return nil, nil
	case s.FailureKind() != "":
		return &workflow.Failure{Cause: s.FailureKind()}, nil
	case s.FailedStep != "":
		failure, err := tx.StepFailure(s.ID, s.FailedStep)
		return &failure, err
	case s.CancelledBy == "exclusive":
		return &workflow.Failure{Cause: "dropped"}, nil
	case s.CancelledBy == "deadline":
		return &workflow.Failure{Cause: "deadline"}, nil
	}
	return &workflow.Failure{Cause: "cancelled"}, nil
}

// FailureKind is "timeout" or "fail_when" if a run's failed step has failed in that way, and otherwise "".
func (s RunStory) FailureKind() string {
	switch {
	case slices.ContainsFunc(s.Steps, func(t RunStep) bool { return t.Step == s.FailedStep && t.Verdict == workflow.Fails }):
		return "fail_when"
	case slices.ContainsFunc(s.Definition.Steps, func(step workflow.Step) bool { return step.Name == s.FailedStep && step.Signal != "" }):
		return "timeout"
	}
	return ""
}
