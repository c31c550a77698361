package runs

import (
	"maps"
	"slices"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/outbox/form"
)

// This file gives a new rerun the steps that rerun_keep.go has marked.

const (
	// isKeptStep selects the rows s of run_steps that are done in an earlier run.
	isKeptStep = `s.kept_ticket IS NOT NULL`

	// By comanda_runs_by_rerun.
	sqlKeptRun = `SELECT id, kept_digest FROM runs WHERE rerun_key = $1 AND kept_digest <> '' ORDER BY id LIMIT 1`

	sqlSetKeptFrom = `UPDATE runs SET kept_from = $2, digest = $3, definition_changed = $4 WHERE id = $1`
	sqlCopyKept    = `INSERT INTO run_steps (run_id, step, undo, item, passed, verdict, pivot, elements,
		element, result, child, child_id, tx_row, kept_from, kept_ticket)
	SELECT CAST($4 AS BIGINT), step, 0, item, CAST($5 AS TEXT), CAST($6 AS TEXT), CAST($7 AS BIGINT), CAST($8 AS BIGINT),
		element, result, CASE child WHEN '' THEN '' ELSE 'completed' END, child_id, tx_row,
		coalesce(kept_from, run_id), coalesce(kept_ticket, ticket_id)
	FROM run_steps WHERE ` + isTheStep
)

// takeOverKept follows the insert of the runs that some tickets have started.
func (tx *Tx) takeOverKept(started []outbox.Ticket) error {
	for _, t := range started {
		if !form.MayRepeatRun(t.Key) {
			continue
		}
		err := tx.sql.NeedLock()
		if err != nil {
			return err
		}
		var from int64
		var confirmed string
		keepsDone, err := tx.sql.Find(sqlKeptRun, []any{t.Key}, &from, &confirmed)
		if err != nil {
			return err
		}
		if !keepsDone {
			continue
		}
		err = tx.copyKept(from, t.ID, confirmed)
		if err != nil {
			return err
		}
	}
	return nil
}

// copyKept gives the rerun the definition of its confirmation if today's would keep other steps. So it can always go on, and
// always compensate, and an operator says which.
func (tx *Tx) copyKept(from, to int64, confirmedDigest string) error {
	ended, err := tx.readEnded(from)
	if err != nil {
		return err
	}
	confirmed, err := tx.WorkflowDefinition(confirmedDigest)
	if err != nil {
		return err
	}
	digest, definition, err := tx.todaysDefinition(ended.Workflow)
	if err != nil {
		return err
	}
	awaited, err := tx.awaitedChildren(ended)
	if err != nil {
		return err
	}
	// No step is repeatable here, since the confirmation has left those out that run again.
	run := workflow.Ended{Definition: ended.definition, Tickets: ended.asConfirmed(), HalfDone: slices.Collect(maps.Keys(awaited))}
	kept, resumed := workflow.Keep(run, definition)
	keptThen, resumedThen := workflow.Keep(run, confirmed)
	fits := maps.Equal(refsOf(kept), refsOf(keptThen)) && slices.Equal(resumed, resumedThen)
	if !fits {
		digest, definition, kept = confirmedDigest, confirmed, keptThen
	}
	var rows [][]any
	for _, t := range kept {
		isPivot := t.Status == workflow.Done && stepNamed(definition, t.Step).Pivot
		rows = append(rows, []any{from, t.Step, t.Item, to, string(t.Status), string(t.Verdict), isPivot, t.Elements})
	}
	err = tx.sql.ExecEach(sqlCopyKept, rows)
	if err != nil {
		return err
	}
	err = tx.sql.Do(sqlSetKeptFrom, to, from, digest, !fits)
	if err != nil {
		return err
	}
	err = tx.endAlerts(ended, kept)
	if err != nil {
		return err
	}
	return tx.doubtKeptRows(to)
}

const sqlKeptTxSteps = selectTxSteps + ` WHERE s.run_id = $1 AND ` + isKeptStep + `
	AND (s.tx_row = '` + rowStored + `' OR s.tx_row = '' AND s.child_id IS NOT NULL)`

// doubtKeptRows counts the rows of a new rerun's transactional steps as missing, since an ended run is never checked.
// A relay that has found them says so in the same transaction, by RecordTxRows.
func (tx *Tx) doubtKeptRows(rerun int64) error {
	steps, err := db.Collect(tx.sql, sqlKeptTxSteps, []any{rerun}, scanTxStep)
	if err != nil {
		return err
	}
	for i, s := range steps {
		rows, err := tx.rowsOf(s)
		if err != nil {
			return err
		}
		for _, row := range rows {
			steps[i].Keys = append(steps[i].Keys, row.key)
		}
	}
	return tx.RecordTxRows(slices.DeleteFunc(steps, func(s TxStep) bool { return len(s.Keys) == 0 }), nil)
}

// RunsKeptBy lists the runs from which some tickets will keep steps when they start their own.
func (tx *Tx) RunsKeptBy(tickets []outbox.Ticket) (runs []int64, err error) {
	for _, t := range tickets {
		var from int64
		keepsDone, err := tx.sql.Find(sqlKeptRun, []any{t.Key}, &from, new(string))
		if err != nil {
			return nil, err
		}
		if keepsDone {
			runs = append(runs, from)
		}
	}
	return runs, nil
}

// asConfirmed returns the run's tickets as if only those had happened that its rerun's confirmation has kept.
func (e endedRun) asConfirmed() []workflow.Ticket {
	tickets := slices.Clone(e.tickets)
	for i, t := range tickets {
		isSkipped := t.Status == workflow.Skipped || t.Status == workflow.Empty
		if !isSkipped && e.atRerun[t.Ref] != atRerunKept {
			tickets[i].Status = workflow.Discarded
		}
	}
	return tickets
}
