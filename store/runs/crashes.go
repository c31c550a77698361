package runs

import "comanda/store/db"

const (
	sqlCountPlanCrashes = `UPDATE runs SET plan_crashes = plan_crashes + 1 WHERE id` + inList + ` AND due + 0 = 1`
	// By runs_due.
	sqlAllDue = `SELECT id FROM runs WHERE due = 1`
)

// CountPlanCrashes charges a crash to each of the runs that a process was planning when it died. A whole plan resets the count,
// and so does an operator's act.
func (tx *Tx) CountPlanCrashes(ids []int64) error {
	return tx.sql.Do(sqlCountPlanCrashes, db.IDList(ids))
}

// DueRunIDs lists the due runs of all workflows.
func (tx *Tx) DueRunIDs() ([]int64, error) {
	return db.Collect(tx.sql, sqlAllDue, nil, db.ScanID)
}
