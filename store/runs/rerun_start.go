package runs

import (
	"maps"
	"slices"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/outbox/form"
)

// At its start a rerun takes over the steps that rerun_keep.go has marked. From then on it watches the earlier run for late successes.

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

// A rerun that keeps done steps limits what an operator may do with the earlier run and its descendants, and ends their alerts.

// Keys of runRefusals.
const (
	hasKeptRerun   = "kept_rerun"
	rerunIsPending = "rerun_pending"
)

// keptRerun is the zero value if there is no such rerun, or if its ticket was discarded.
type keptRerun struct {
	key       string
	isPending bool // its ticket has yet to start it
}

const sqlKeptRerun = `SELECT rerun_key, coalesce(outbox.status, 'done') <> 'done'
	FROM runs LEFT JOIN outbox ON idempotency_key = rerun_key
	WHERE runs.id = $1 AND kept_digest <> '' AND coalesce(outbox.status, '') <> 'discarded'`

// keptRerunOf returns the rerun of a run's topmost ancestor.
func (tx *Tx) keptRerunOf(r Run) (rerun keptRerun, err error) {
	_, err = tx.sql.Find(sqlKeptRerun, []any{r.root}, &rerun.key, &rerun.isPending)
	return rerun, err
}

// refusalOfGoingForward keeps a run with a late pivot from sending the same steps as its rerun.
func (tx *Tx) refusalOfGoingForward(r Run) (string, error) {
	rerun, err := tx.keptRerunOf(r)
	if err != nil {
		return "", err
	}
	if rerun.key != "" {
		return hasKeptRerun, nil
	}
	return "", nil
}

// refusalOfDismissal keeps an operator from undoing by hand what a confirmed rerun is about to rely on.
func (tx *Tx) refusalOfDismissal(r Run) (string, error) {
	rerun, err := tx.keptRerunOf(r)
	if err != nil {
		return "", err
	}
	if rerun.key == "" {
		return "", nil
	}
	awaitsChild, err := tx.rerunAwaitsChild(r.root)
	if rerun.isPending || awaitsChild {
		return rerunIsPending, err
	}
	return "", err
}

// rerunAwaitsChild reports whether an unfinished rerun has yet to take over a descendant of a topmost run.
func (tx *Tx) rerunAwaitsChild(id int64) (bool, error) {
	tree, err := WithDescendants(tx, id)
	if err != nil {
		return false, err
	}
	awaited, err := tx.awaitedAmong(tree)
	if err != nil {
		return false, err
	}
	if len(awaited) == 0 {
		return false, nil
	}
	root, err := tx.Run(id)
	if err != nil {
		return false, err
	}
	rerun, err := tx.newestRerun(root)
	return !rerun.State.Ended(), err
}

// KeepsDismissedRun reports whether a ticket would start a rerun from steps that an operator may have undone by hand. That is
// possible only once the ticket was discarded, so that discard must stand.
func KeepsDismissedRun(tx *Tx, t outbox.Ticket) (bool, error) {
	if !form.MayRepeatRun(t.Key) {
		return false, nil
	}
	from, err := tx.RunsKeptBy([]outbox.Ticket{t})
	if err != nil {
		return false, err
	}
	if len(from) == 0 {
		return false, nil
	}
	tree, err := WithDescendants(tx, from[0])
	if err != nil {
		return false, err
	}
	refusal, err := tx.refusalOfKeptRuns(tree)
	return refusal != "", err
}

const (
	sqlCompletedRuns = `SELECT id FROM runs WHERE id` + inList + ` AND state || '' = 'completed'`
	sqlEndAlerts     = `UPDATE runs SET waits_for = '', version = version + 1
	WHERE id` + inList + ` AND waits_for || '' = '` + string(workflow.WaitsUncompensated) + `'`
)

// endAlerts is for the start of a rerun, which answers for the kept steps from then on. An alert would have an operator undo them
// by hand. The rerun does not answer for a descendant that has failed, so that one keeps its alert.
func (tx *Tx) endAlerts(ended endedRun, kept []workflow.Ticket) error {
	var descendants []int64
	for _, t := range kept {
		if ended.children[t.Ref] == 0 {
			continue
		}
		tree, err := WithDescendants(tx, ended.children[t.Ref])
		if err != nil {
			return err
		}
		descendants = append(descendants, tree...)
	}
	runs, err := db.Collect(tx.sql, sqlCompletedRuns, []any{db.IDList(descendants)}, db.ScanID)
	if err != nil {
		return err
	}
	lineage, err := tx.lineage(ended.ID) // the alert of an ancestor may be about this child
	if err != nil {
		return err
	}
	for _, r := range lineage {
		if r.ID != ended.ID && r.WaitsFor != workflow.WaitsUncompensated {
			continue
		}
		leavesDone, err := tx.leavesDone(r.ID, ended.ID)
		if err != nil {
			return err
		}
		if !leavesDone {
			runs = append(runs, r.ID)
		}
	}
	return tx.sql.ExecAll([]string{sqlDoneSeen, sqlEndAlerts}, db.IDList(runs))
}

// leavesDone reports whether a step of a run stays done for which no rerun answers, such as a signal that was renamed. starting is
// the run whose steps this transaction takes over.
func (tx *Tx) leavesDone(id, starting int64) (bool, error) {
	e, err := tx.readEnded(id)
	if err != nil {
		return false, err
	}
	delete(e.isAwaited, starting)
	if len(e.isAwaited) > 0 {
		return true, nil
	}
	isRepeatable, err := tx.repeatableSteps(e)
	if err != nil {
		return false, err
	}
	var others []workflow.Ticket
	for _, t := range e.tickets {
		staysHere := e.atRerun[t.Ref] != atRerunKept && !isRepeatable[t.Step]
		if t.IsUnfinishedChild() {
			staysHere, err = tx.leavesDone(e.children[t.Ref], starting)
			if err != nil {
				return false, err
			}
		}
		if staysHere {
			others = append(others, t)
		}
	}
	return len(e.definition.StaysDone(others)) > 0, nil
}

// A step that a rerun has not kept may still turn out done in the earlier run. The rerun would do it a second time, so it waits for an
// operator, and the gate holds back the unsent steps of its tree.

// treeKeepsDone is for a row r of runs.
const treeKeepsDone = `(coalesce((SELECT root.kept_from FROM runs AS root WHERE root.id = r.root_id), r.kept_from) IS NOT NULL)`

// earlierTrees lists a run, and the runs from which it has kept steps, each with its descendants.
func (tx *Tx) earlierTrees(id int64) (all []int64, err error) {
	for id != 0 {
		r, _, err := db.First(tx.sql, sqlRun, []any{id}, scanRun) // a repair may have lost it
		if err != nil {
			return nil, err
		}
		tree, err := WithDescendants(tx, id)
		if err != nil {
			return nil, err
		}
		all = append(all, tree...)
		id = r.KeptFrom
	}
	return all, nil
}

const (
	isUnseenSuccess = ` run_id` + inList + ` AND undo = 0 AND at_rerun = '' AND child = '' AND ` + isDoneStep

	sqlAcceptSuccesses   = `UPDATE run_steps AS s SET at_rerun = '` + atRerunSeen + `' WHERE` + isUnseenSuccess
	sqlRunsWithSuccesses = `SELECT DISTINCT run_id FROM run_steps AS s WHERE` + isUnseenSuccess + ` ORDER BY run_id`
)

// acceptSuccessesSince has nothing that is done by now in earlierTrees count as late.
func (tx *Tx) acceptSuccessesSince(id int64) error {
	runs, err := tx.earlierTrees(id)
	if err != nil {
		return err
	}
	return tx.sql.Do(sqlAcceptSuccesses, db.IDList(runs))
}

// lateSuccess returns a step of earlierTrees that has turned out done since the confirmation and stays done, or "".
func (tx *Tx) lateSuccess(id int64) (step string, err error) {
	runs, err := tx.earlierTrees(id)
	if err != nil {
		return "", err
	}
	runs, err = db.Collect(tx.sql, sqlRunsWithSuccesses, []any{db.IDList(runs)}, db.ScanID)
	if err != nil {
		return "", err
	}
	for _, run := range runs {
		e, err := tx.readEnded(run)
		if err != nil {
			return "", err
		}
		_, standing := e.definition.Unsettled(e.tickets, e.atLeastOnce)
		i := slices.IndexFunc(standing, func(t workflow.Ticket) bool {
			willBeUndone := stepNamed(e.definition, t.Step).Undo != "" && !e.isClosed() && e.State != workflow.Running
			return e.atRerun[t.Ref] == "" && t.Child == "" && !willBeUndone
		})
		if i >= 0 {
			return standing[i].Step, nil
		}
	}
	return "", nil
}

// readRerunWaits sets workflow.Run.RerunWait.
func (tx *Tx) readRerunWaits(all []DueRun) error {
	for i, d := range all {
		if d.keptFrom == 0 {
			continue
		}
		var step string
		if d.parent == 0 { // the topmost run asks for its whole tree
			var err error
			step, err = tx.lateSuccess(d.keptFrom)
			if err != nil {
				return err
			}
		}
		switch {
		case step != "":
			all[i].Run.RerunWait = workflow.Wait{Cause: workflow.WaitsLateSuccess, Ref: workflow.Ref{Step: step}}
		case d.definitionChanged:
			all[i].Run.RerunWait = workflow.Wait{Cause: workflow.WaitsDefinition}
		}
	}
	return nil
}

// A send in doubt is repeated under its own key, which adds no effect. A rollback would wait for it, too.
const sqlRootOfUnsentStep = selectRuns + ` WHERE r.id = (SELECT coalesce(root_id, id) FROM runs WHERE id = $1)
	AND (SELECT 1 FROM outbox WHERE id = $2 AND NOT ` + outbox.StepIsInDoubt + `) IS NOT NULL`

// rerunWithLateSuccess returns the root of a run if a late success holds back one of the run's steps, or else 0.
func (tx *Tx) rerunWithLateSuccess(run, ticket int64) (int64, error) {
	root, _, err := db.First(tx.sql, sqlRootOfUnsentStep, []any{run, ticket}, scanRun)
	if err != nil {
		return 0, err
	}
	if root.State != workflow.Running || root.Cancelled {
		return 0, nil
	}
	step, err := tx.lateSuccess(root.KeptFrom)
	if step == "" {
		return 0, err
	}
	return root.ID, err
}

const sqlAcceptDefinition = `UPDATE runs SET definition_changed = 0 WHERE id = $1`

// continueRerun answers only the question that the run has asked.
func (tx *Tx) continueRerun(r Run) error {
	if r.WaitsFor == workflow.WaitsDefinition {
		return tx.sql.Do(sqlAcceptDefinition, r.ID)
	}
	err := tx.acceptSuccessesSince(r.KeptFrom)
	if err != nil {
		return err
	}
	return tx.releaseTree(r)
}

func (r Run) waitsAsRerun() bool {
	return r.WaitsFor == workflow.WaitsDefinition || r.WaitsFor == workflow.WaitsLateSuccess
}
