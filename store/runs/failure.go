package runs

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
)

// lastSendStatus is for a row of outbox. It is 0 without a response.
const lastSendStatus = `coalesce((SELECT http_status FROM attempts WHERE ticket_id = outbox.id AND kind = 'send'
	ORDER BY ` + db.Sorted + `id DESC LIMIT 1), 0)`

// wasRejectedBeforeRestore is for a row of outbox whose last send is one that only the replaced file had.
const wasRejectedBeforeRestore = `coalesce((SELECT cause = '` + string(outbox.CauseDiffers) + `' FROM attempts WHERE ticket_id = outbox.id AND kind = 'send'
	ORDER BY ` + db.Sorted + `id DESC LIMIT 1), FALSE)`

const sqlFailedTickets = `SELECT outbox.status, outbox.cause, outbox.cause_args, ` + lastSendStatus + `, ` + wasRejectedBeforeRestore + `
	FROM ` + withTickets + ` WHERE s.run_id = $1 AND s.step = $2 AND s.undo = 0 AND outbox.status || '' IN ('dead', 'discarded') ORDER BY s.item`

// StepFailure tells why the first ticket of a step has failed. It passes over those that a rollback has withdrawn.
func (tx *Tx) StepFailure(run int64, step string) (workflow.Failure, error) {
	child, hasChild, err := db.First(tx.sql, sqlFailedChild, []any{run, step}, scanRun)
	if err != nil {
		return workflow.Failure{}, err
	}
	if hasChild {
		return tx.childFailure(child)
	}
	failure := workflow.Failure{Cause: "discarded"}
	err = tx.sql.Each(sqlFailedTickets, []any{run, step}, func(scan func(...any) error) error {
		var status string
		var cause outbox.Cause
		var httpStatus int
		var wasRejected bool
		if err := scan(&status, (*string)(&cause.Code), (*string)(&cause.Args), &httpStatus, &wasRejected); err != nil {
			return err
		}
		isWithdrawn := cause.Code == outbox.CauseRunRolledBack
		quotesRejection := cause.Code == outbox.CauseOptionalStep || (isWithdrawn && cause.Last().Code != "")
		switch {
		case outbox.IsRefusal(status, cause.Code), quotesRejection:
			failure = workflow.Failure{Cause: "rejected", Status: httpStatus, Message: serviceMessage(cause, httpStatus)}
		case cause.Code == outbox.CauseRunInDoubt && cause.Args.Get("kind") == "gave_up":
			failure = workflow.Failure{Cause: "gave_up", Status: httpStatus, Message: serviceMessage(cause, httpStatus)}
		case isWithdrawn:
			return nil
		case wasRejected:
			failure = workflow.Failure{Cause: "rejected", Status: httpStatus}
		default:
			failure.Message = cause.Args.Get("reason")
		}
		return db.ErrEnough
	})
	return failure, err
}

const sqlFailedChild = selectRuns + ` WHERE r.id = (SELECT child_id FROM run_steps WHERE run_id = $1 AND step = $2 AND undo = 0
	AND (SELECT state <> 'completed' AND ended_at IS NOT NULL AND cancelled_by <> '` + byParent + `' FROM runs WHERE id = child_id) ORDER BY item LIMIT 1)`

// childFailure is a rejection, with the response that has failed the child.
func (tx *Tx) childFailure(child Run) (workflow.Failure, error) {
	failure, err := tx.StepFailure(child.ID, child.FailedStep)
	failure.Cause = "rejected"
	return failure, err
}

// serviceMessage leaves out the status line that is stored before it.
func serviceMessage(cause outbox.Cause, httpStatus int) string {
	answers := cause.Answers()
	if len(answers) == 0 {
		return ""
	}
	message := answers[len(answers)-1]
	if httpStatus != 0 && strings.HasPrefix(message, strconv.Itoa(httpStatus)) {
		_, message, _ = strings.Cut(message, ": ")
	}
	return message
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

// RunPosition says at which step a run stands or has failed, and why. With parallel steps a run has several.
type RunPosition struct {
	Step   string `json:"step"`           // "" if the cause concerns the whole run
	IsUndo bool   `json:"undo,omitempty"` // it is that step's undo
	Cause  string `json:"cause"`          // one of RunCauses
}

// String is the position in a few English words, such as "undo of charge: backoff".
func (p RunPosition) String() string {
	return RunFault{Step: p.Step, IsUndo: p.IsUndo, Cause: p.Cause}.String()
}

// The causes of a position. A list shows the position whose cause comes first here.
var (
	operatorCauses = []workflow.WaitCause{
		workflow.WaitsLostRow,
		workflow.WaitsRestored, workflow.WaitsInDoubt, workflow.WaitsParked, workflow.WaitsRefused, workflow.WaitsMissingResult,
		workflow.WaitsExpression, workflow.WaitsMemory, workflow.WaitsCrashes, workflow.WaitsNoEffect, workflow.WaitsKeyTaken,
		workflow.WaitsIrreversible, workflow.WaitsLatePivot, workflow.WaitsCatchUp, workflow.WaitsChild, workflow.WaitsChildFailed,
		workflow.WaitsTreeLimit, workflow.WaitsStalled, workflow.WaitsBlocked, workflow.WaitsUncompensated,
		workflow.WaitsDefinition, workflow.WaitsLateSuccess,
	}
	openStepCauses = []string{"paused", "offline", "backoff", "pending", "signal", "delay", "child_running", "in_flight", "unsent"}
	wholeRunCauses = []string{"rejected", "discarded", "timeout", "fail_when", "cancelled", "deadline", "dropped", "queued", "planning", CauseOldDefinition}
)

// CauseOldDefinition is a position that a run with Run.OldDefinition has beside its others.
const CauseOldDefinition = "old_definition"

// unqueued stands for RunFilter.Unqueued in the place of a cause.
const unqueued = "-"

// RunCauses lists every cause of a RunPosition.
func RunCauses() (all []string) {
	for _, cause := range operatorCauses {
		all = append(all, string(cause))
	}
	return slices.Concat(all, openStepCauses, wholeRunCauses)
}

const (
	// These three are for a row s of run_steps with its ticket. The current time stands between the two halves of its cause.
	isOpenStep    = `(s.passed || '' = 'waiting' OR s.child || '' = 'running' OR outbox.status || '' IN ('pending', 'processing'))`
	openCauseHead = `CASE WHEN s.passed = 'waiting' THEN 'signal' WHEN s.child <> '' THEN 'child_running' WHEN outbox.not_before > `
	openCauseTail = ` THEN 'delay'
		WHEN (SELECT paused <> 0 FROM relay_state WHERE id = 1) THEN 'paused'
		WHEN (SELECT paused IS NOT NULL FROM targets WHERE name = outbox.effect_type) THEN 'paused'
		WHEN (SELECT offline_since IS NOT NULL FROM targets WHERE name = outbox.effect_type) THEN 'offline'
		WHEN outbox.accepted_at IS NOT NULL THEN 'pending'
		WHEN outbox.status = 'processing' THEN 'in_flight'
		WHEN outbox.attempts > 0 AND due_at > 0 AND ` + outbox.NotHeldBack + ` THEN 'backoff' ELSE 'unsent' END`

	// failureCause is RunFault.Cause for a row of runs with a failed step.
	failureCause = `coalesce((SELECT min(CASE
		WHEN s.verdict = '` + string(workflow.Fails) + `' THEN 'fail_when'
		WHEN s.passed IN ('` + string(workflow.TimedOut) + `', '` + string(workflow.DoneLate) + `') THEN 'timeout'
		WHEN outbox.status = 'discarded' AND outbox.cause <> '` + string(outbox.CauseRunRolledBack) + `' THEN 'discarded' END)
		FROM ` + withTickets + ` WHERE s.run_id = runs.id AND s.step = runs.failed_step AND s.undo = 0), 'rejected')`
	// wholeRunCause is for a row of runs, and may be ''. Its step is failed_step.
	wholeRunCause = `CASE WHEN state = 'completed' THEN '' WHEN failed_step <> '' THEN ` + failureCause + `
		WHEN cancelled = 1 THEN CASE cancelled_by WHEN '` + byExclusive + `' THEN 'dropped' WHEN '` + byDeadline + `' THEN 'deadline' ELSE 'cancelled' END
		WHEN queue_place > 0 THEN 'queued' WHEN due = 1 THEN 'planning' ELSE '' END`

	sqlPositions = `SELECT id, waits_step, waits_undo = 1, waits_for FROM runs WHERE id` + inList + `
	UNION SELECT id, failed_step, FALSE, ` + wholeRunCause + ` FROM runs WHERE id` + inList + `
	UNION SELECT id, '', FALSE, '` + CauseOldDefinition + `' FROM runs AS r WHERE id` + inList + ` AND ended_at IS NULL AND ` + hasOldDefinition + `
	UNION SELECT s.run_id, s.step, s.undo = 1, ` + openCauseHead + `$2` + openCauseTail + `
		FROM ` + withTickets + ` WHERE s.run_id` + inList + ` AND ` + isOpenStep

	// standsAt selects the rows of runs that have one of those positions with the step $8 and the cause $9. Either may be ''.
	// $10 is the current time.
	standsAt = `CASE WHEN $8 = '' AND $9 = '' THEN TRUE
	WHEN waits_for <> '' AND $8 IN ('', waits_step) AND $9 IN ('', waits_for) THEN TRUE
	WHEN $8 IN ('', failed_step) AND ($9 = '' OR $9 = ` + wholeRunCause + `) THEN TRUE
	WHEN ended_at IS NOT NULL THEN FALSE
	WHEN $9 = '` + unqueued + `' THEN queue_place + 0 <= 0
	WHEN $9 = '` + CauseOldDefinition + `' THEN $8 = '' AND (SELECT ` + hasOldDefinition + ` FROM runs AS r WHERE r.id = runs.id)
	ELSE (SELECT 1 FROM ` + withTickets + ` WHERE s.run_id = runs.id AND $8 IN ('', s.step) AND ` + isOpenStep + `
		AND $9 IN ('', ` + openCauseHead + `$10` + openCauseTail + `) LIMIT 1) IS NOT NULL END`
)

// RunPositions reads the positions of some runs, by id. The one that says most comes first. A completed run mostly has none.
func (tx *Tx) RunPositions(runs []Run) (map[int64][]RunPosition, error) {
	var ids []int64
	for _, r := range runs {
		ids = append(ids, r.ID)
	}
	all := map[int64][]RunPosition{}
	if len(ids) == 0 {
		return all, nil
	}
	err := tx.sql.Each(sqlPositions, []any{db.IDList(ids), tx.sql.Now()}, func(scan func(...any) error) error {
		var id int64
		var p RunPosition
		if err := scan(&id, &p.Step, &p.IsUndo, &p.Cause); err != nil {
			return err
		}
		if p.Cause != "" {
			all[id] = append(all[id], p)
		}
		return nil
	})
	causes := RunCauses()
	for _, positions := range all {
		slices.SortFunc(positions, func(a, b RunPosition) int {
			return cmp.Or(cmp.Compare(slices.Index(causes, a.Cause), slices.Index(causes, b.Cause)), cmp.Compare(a.Step, b.Step))
		})
	}
	return all, err
}

// LocateRuns sets Run.At.
func (tx *Tx) LocateRuns(runs []Run) error {
	positions, err := tx.RunPositions(runs)
	for i, r := range runs {
		if len(positions[r.ID]) > 0 {
			runs[i].At = &positions[r.ID][0]
		}
	}
	return err
}
