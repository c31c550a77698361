package runs

import (
	"slices"

	"comanda/schema/workflow"
	"comanda/store/db"
)

// ancestorHold is why the ancestors of a child hold its new sends. The zero value lets them go.
type ancestorHold struct {
	isOverdue  bool
	cancels    bool // it has kept a cancellation for a pivot of which nothing has happened after all
	lacksPlace bool
	run        int64 // the ancestor

	awaitsPivot bool // a cancellation or a deadline has found it at a pivot that only a lost database may have reached
}

const sqlAncestorHold = `SELECT coalesce(` + deadlineAt + ` <= $2, FALSE), ` + keepsCancel + `, ` + lacksPlace + `,
	CASE deadline_above WHEN 1 THEN parent_id ELSE 0 END FROM runs AS r WHERE id = $1`

// askAncestors goes up from a child's parent. A pivot that a run on the way has reached shields the child from a deadline and from a
// cancellation.
func (tx *Tx) askAncestors(run int64) (first ancestorHold, err error) {
	var path []int64
	for run != 0 && len(path) < workflow.MaxDepth {
		path = append(path, run)
		hold := ancestorHold{run: run}
		_, err := tx.sql.Find(sqlAncestorHold, []any{run, tx.sql.Now()}, &hold.isOverdue, &hold.cancels, &hold.lacksPlace, &run)
		if err != nil {
			return ancestorHold{}, err
		}
		if hold.isOverdue || hold.cancels {
			pivots, err := db.Map(tx.sql, path, tx.pivotState)
			if err != nil {
				return ancestorHold{}, err
			}
			if slices.Max(pivots) == beforePivot {
				return hold, nil
			}
			pivots, err = db.Map(tx.sql, path, tx.ownPivotState)
			if err != nil {
				return ancestorHold{}, err
			}
			first.awaitsPivot = first.awaitsPivot || slices.Max(pivots) == beforePivot
		}
		if hold.lacksPlace && first.run == 0 {
			first.lacksPlace = true
			first.run = hold.run
		}
	}
	return first, nil
}
