package runs

import (
	"cmp"

	"comanda/schema/workflow"
	"comanda/store/db"
)

// runsWithStatus is Runs for a filter with an HTTPStatus. It filters in Go, so that a run has the same status here as in its RunFault,
// which may come from a descendant.
func (tx *Tx) runsWithStatus(f RunFilter) ([]Run, error) {
	page := f
	page.Limit = 200
	found := []Run{}
	for len(found) < f.Limit {
		some, err := tx.runsOfAnyStatus(page)
		if err != nil {
			return nil, err
		}
		areMatches, err := db.Map(tx.sql, some, func(r Run) (bool, error) { return tx.RunHasStatus(r, f) })
		if err != nil {
			return nil, err
		}
		for i, r := range some {
			if areMatches[i] {
				found = append(found, r)
			}
		}
		if len(some) < page.Limit {
			break
		}
		page.Before = some[len(some)-1].ID
	}
	return found[:min(len(found), f.Limit)], nil
}

const sqlAwaitedStatus = `SELECT ` + lastSendStatus + ` FROM ` + withTickets + `
	WHERE s.run_id = $1 AND s.step = $2 AND s.undo = $3 AND s.item = $4 AND outbox.status || '' IN ('dead', 'review')`

// RunHasStatus reports whether a run has failed, or waits for an operator, after a response with the filter's HTTPStatus. If the
// filter has a step or a cause, the response must belong to those.
func (tx *Tx) RunHasStatus(r Run, f RunFilter) (bool, error) {
	isChosen := func(step, cause string) bool { return step == cmp.Or(f.Step, step) && cause == cmp.Or(f.Cause, cause) }
	if r.WaitsFor != "" && isChosen(r.WaitsStep, string(r.WaitsFor)) {
		var status int
		_, err := tx.sql.Find(sqlAwaitedStatus, []any{r.ID, r.WaitsStep, r.WaitsUndo, r.WaitsItem}, &status)
		if err != nil {
			return false, err
		}
		if status == f.HTTPStatus {
			return true, nil
		}
	}
	if r.FailedStep == "" || r.State == workflow.Completed {
		return false, nil
	}
	fault, err := tx.failedStepFault(r)
	if err != nil {
		return false, err
	}
	waitsForItsFailure := r.WaitsFor == workflow.WaitsUncompensated && isChosen(r.WaitsStep, string(r.WaitsFor))
	return (isChosen(fault.Step, fault.Cause) || waitsForItsFailure) && fault.Status == f.HTTPStatus, nil
}
