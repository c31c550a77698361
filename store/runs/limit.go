package runs

import (
	"comanda/schema/workflow"
	"comanda/store/db"
)

// This file has what only the queues of workflows with max-runs do.

// lacksLimitValue selects the rows of runs that are queued under max-runs, and have not joined the queue of a value yet.
const lacksLimitValue = `is_limited = 1 AND exclusive_to IS NULL AND queue_place > 0`

const sqlStoreLimitValues = `UPDATE runs SET (exclusive_to) = (SELECT value ->> 0` + db.OfOwnRow

func (tx *Tx) storeLimitValues(all []PlannedRun) error {
	rows := map[int64][]string{}
	for _, r := range all {
		if r.Plan.LimitValue != nil {
			rows[r.ID] = []string{*r.Plan.LimitValue}
		}
	}
	if len(rows) == 0 {
		return nil
	}
	return tx.sql.Do(sqlStoreLimitValues, db.RowsByID(rows))
}

// freedPlace is the queue_place of a run that is neither under way nor queued. See workflow.Plan.IsIdle.
const freedPlace = `-1`

func (r PlannedRun) idlesInPlace() bool {
	hasPlace := r.isLimited && !r.Run.Queued && !r.Run.LacksPlace
	return hasPlace && r.Plan.IsIdle
}

const (
	sqlFreePlace = `UPDATE runs SET queue_place = ` + freedPlace + ` WHERE id = $1 AND queue_place = 0`
	sqlRequeue   = `UPDATE runs SET queue_place = ` + afterEarlierStarts + ` + $2 WHERE id = $1`
)

// changePlaces takes idle runs out of their places, and puts those that go on again at the end of their queues.
func (tx *Tx) changePlaces(all []PlannedRun) error {
	var freed, requeued [][]any
	for i, r := range all {
		if r.idlesInPlace() {
			freed = append(freed, []any{r.ID})
		}
		if r.Plan.Requeues {
			requeued = append(requeued, []any{r.ID, int64(i + 1)})
		}
	}
	err := tx.sql.ExecEach(sqlFreePlace, freed)
	if err != nil {
		return err
	}
	return tx.sql.ExecEach(sqlRequeue, requeued)
}

const sqlWithoutPlace = `SELECT id FROM runs WHERE id` + inList + ` AND queue_place <> 0`

// releaseWithoutPlace is for runs that stop. They get no further turn, but may have to wait for a child that is past its pivot.
func (tx *Tx) releaseWithoutPlace(stopped []int64) error {
	runs, err := db.Collect(tx.sql, sqlWithoutPlace, []any{db.IDList(stopped)}, db.ScanID)
	if err != nil {
		return err
	}
	return tx.releaseTrees(runs)
}

// releaseTrees lets the held steps of some runs and of their descendants meet the gate again.
func (tx *Tx) releaseTrees(runs []int64) error {
	if len(runs) == 0 {
		return nil
	}
	trees, err := tx.descend(sqlUnfinishedChildren, runs)
	if err != nil {
		return err
	}
	return tx.releaseSteps(trees)
}

// By runs_by_state.
const (
	runningOfWorkflow = ` WHERE state = 'running' AND workflow = $1`

	sqlWaiveLimitValues = `UPDATE runs SET version = version + 1, exclusive_to = ''` + runningOfWorkflow + ` AND ` + lacksLimitValue
	sqlWakeQueues       = makeDue + ` WHERE id IN (SELECT min(id + 0) FROM runs` + runningOfWorkflow + `
	AND queue_place + 0 > 0 GROUP BY exclusive_to || '', is_limited)`
)

// applyLimit lets a changed definition reach the queued runs. The plan of any one run moves its whole queue. Once the limit is
// gone, a run no longer needs the value that its expression has failed to give.
func (tx *Tx) applyLimit(d workflow.Definition) error {
	if d.MaxRuns == 0 {
		err := tx.sql.Do(sqlWaiveLimitValues, d.Name)
		if err != nil {
			return err
		}
	}
	return tx.sql.Do(sqlWakeQueues, d.Name)
}
