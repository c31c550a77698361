package runs

import (
	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/outbox/form"
)

// This file has what a rerun that keeps what is done means for the earlier run and its descendants.

// Keys of runObjections.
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

// objectionToGoingForward keeps a run with a late pivot from sending the same steps as its rerun.
func (tx *Tx) objectionToGoingForward(r Run) (string, error) {
	rerun, err := tx.keptRerunOf(r)
	if err != nil {
		return "", err
	}
	if rerun.key != "" {
		return hasKeptRerun, nil
	}
	return "", nil
}

// objectionToDismissal keeps an operator from undoing by hand what a confirmed rerun is about to rely on.
func (tx *Tx) objectionToDismissal(r Run) (string, error) {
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
	objection, err := tx.objectionToKeptRuns(tree)
	return objection != "", err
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
