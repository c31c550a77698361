package runs

import (
	"cmp"
	"slices"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
)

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
		workflow.WaitsTreeLimit, workflow.WaitsStalled, workflow.WaitsUncompensated,
		workflow.WaitsDefinition, workflow.WaitsLateSuccess,
	}
	openStepCauses = []string{"paused", "offline", "backoff", "pending", "signal", "delay", "child_running", "in_flight", "unsent"}
	wholeRunCauses = []string{"rejected", "discarded", "timeout", "fail_when", "cancelled", "deadline", "dropped", "queued", "planning"}
)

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
	UNION SELECT s.run_id, s.step, s.undo = 1, ` + openCauseHead + `$2` + openCauseTail + `
		FROM ` + withTickets + ` WHERE s.run_id` + inList + ` AND ` + isOpenStep

	// standsAt selects the rows of runs that have one of those positions with the step $8 and the cause $9. Either may be ''.
	// $10 is the current time.
	standsAt = `CASE WHEN $8 = '' AND $9 = '' THEN TRUE
	WHEN waits_for <> '' AND $8 IN ('', waits_step) AND $9 IN ('', waits_for) THEN TRUE
	WHEN $8 IN ('', failed_step) AND ($9 = '' OR $9 = ` + wholeRunCause + `) THEN TRUE
	WHEN ended_at IS NOT NULL THEN FALSE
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
