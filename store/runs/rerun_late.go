package runs

import (
	"slices"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
)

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
