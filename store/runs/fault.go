package runs

import (
	"comanda/schema/workflow"
	"comanda/store/outbox"
)

// IsHandledRejection selects, among the dead tickets of outbox, the steps whose runs go on or roll back by themselves. The
// next plan discards them, so they are no dead letters.
const IsHandledRejection = `(SELECT 1 FROM run_steps WHERE ticket_id = outbox.id AND refusal_is_final = 1
	AND (SELECT waits_for = '' AND ended_at IS NULL FROM runs WHERE runs.id = run_id)) IS NOT NULL`

// RunFault is the one thing that a list says is wrong with a run: why it needs an operator, or else why its step has failed.
type RunFault struct {
	Step    string `json:"step"`
	IsUndo  bool   `json:"undo,omitempty"` // it is about that step's undo
	Cause   string `json:"cause"`          // a workflow.WaitCause, or the Cause of a workflow.Failure
	Status  int    `json:"status,omitempty"`
	Message string `json:"message,omitempty"`
}

// String is the fault in one English line, such as "charge: rejected (402): declined".
func (f RunFault) String() string {
	text := f.Cause
	if f.Step != "" {
		text = f.Step + ": " + text
	}
	if f.IsUndo {
		text = "undo of " + text
	}
	if f.Status != 0 {
		text += " (" + decimal(f.Status) + ")"
	}
	if f.Message != "" {
		text += ": " + f.Message
	}
	return text
}

const (
	sqlAwaitedDetail = `SELECT outbox.detail FROM ` + withTickets + `
	WHERE s.run_id = $1 AND s.step = $2 AND s.undo = $3 AND s.item = $4 AND outbox.status || '' <> 'done'`
	sqlFailedByItself = `SELECT CASE WHEN verdict = '` + string(workflow.Fails) + `' THEN 'fail_when' ELSE 'timeout' END FROM run_steps
	WHERE run_id = $1 AND step = $2 AND undo = 0 AND (verdict = '` + string(workflow.Fails) + `' OR passed || '' IN ('` + string(workflow.TimedOut) + `', '` + string(workflow.DoneLate) + `')) LIMIT 1`
)

// RunFault returns nil for a run that neither waits for an operator nor has a failed step.
func (tx *Tx) RunFault(r Run) (*RunFault, error) {
	hasEndedByFailure := r.State.Ended() && r.FailedStep != ""
	if r.WaitsFor != "" && !hasEndedByFailure {
		fault := &RunFault{Step: r.WaitsStep, IsUndo: r.WaitsUndo, Cause: string(r.WaitsFor), Message: r.WaitsDetail}
		_, err := tx.sql.Find(sqlAwaitedDetail, []any{r.ID, r.WaitsStep, r.WaitsUndo, r.WaitsItem}, &fault.Message)
		fault.Message = outbox.Shortened(fault.Message)
		return fault, err
	}
	if r.FailedStep == "" || r.State == workflow.Completed {
		return nil, nil
	}
	return tx.failedStepFault(r)
}

func (tx *Tx) failedStepFault(r Run) (*RunFault, error) {
	fault := &RunFault{Step: r.FailedStep}
	byItself, err := tx.sql.Find(sqlFailedByItself, []any{r.ID, r.FailedStep}, &fault.Cause)
	if err != nil {
		return nil, err
	}
	if byItself {
		return fault, nil
	}
	failure, err := tx.StepFailure(r.ID, r.FailedStep)
	return &RunFault{Step: r.FailedStep, Cause: failure.Cause, Status: failure.Status, Message: failure.Message}, err
}
