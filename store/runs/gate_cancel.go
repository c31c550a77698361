package runs

import (
	"slices"

	"comanda/store/db"
	"comanda/store/outbox"
)

// This file has what the gate and a plan's transaction ask about the cancellations of a run and of its ancestors.

// cancelIsDue is StepGate.CancelIsDue.
func (tx *Tx) cancelIsDue(run int64) (bool, error) {
	lineage, err := tx.lineage(run)
	if err != nil {
		return false, err
	}
	var ranges []keyRange
	for _, r := range lineage {
		keys, err := tx.cancellationKeys(r)
		if err != nil {
			return false, err
		}
		ranges = append(ranges, keys...)
	}
	return tx.hasOpenCancellation(ranges, tx.sql.Now())
}

func (tx *Tx) hasOpenCancellation(ranges []keyRange, dueBy int64) (bool, error) {
	found, err := db.Map(tx.sql, ranges, func(keys keyRange) (bool, error) {
		return outbox.HasOpenCancellation(tx.outbox, keys.low, keys.high, dueBy)
	})
	return slices.Contains(found, true), err
}

// The first argument is only there since AnyCancellationIsDue takes the second.
const sqlAnyCancelIsDue = `SELECT CAST($1 AS BIGINT) WHERE ` + outbox.AnyCancellationIsDue

// A cancellation that finds its run rolling back already leaves only one of these traces.
const sqlIsCalledOff = `SELECT 1 FROM runs WHERE id = $1 AND (called_off = 1 OR (SELECT 1 FROM run_signals WHERE run_key = $2 AND name = ''
	AND (SELECT status FROM outbox WHERE id = ticket_id) = 'done' LIMIT 1) IS NOT NULL)`

// howCancelled is for a run that has stopped. isCalledOff is StepGate.CalledOff.
func (tx *Tx) howCancelled(run int64) (isCancelled, isCalledOff bool, err error) {
	lineage, err := tx.lineage(run)
	if err != nil {
		return false, false, err
	}
	for _, r := range lineage {
		hasTrace, err := tx.sql.Find(sqlIsCalledOff, []any{r.ID, r.Key}, new(int64))
		if err != nil {
			return false, false, err
		}
		isAutomatic := r.CancelledBy == byDeadline || r.CancelledBy == byParent
		if hasTrace || (r.Cancelled && !isAutomatic) {
			return true, true, nil
		}
		isCancelled = isCancelled || r.Cancelled
	}
	return isCancelled, false, nil
}

const sqlOperatorAwaitsPivot = `SELECT 1 FROM runs WHERE id = $1 AND cancelled_by = '` + keptForOperator + `' AND NOT ` + isPastPivot

// CancellationAwaits reports whether a run's cancellation is committed, and no plan has acted on it yet. For a run that has not
// started, it needs only the Key.
func (tx *Tx) CancellationAwaits(r Run) (bool, error) {
	kept, err := tx.keptNames(r.Key)
	if err != nil {
		return false, err
	}
	if slices.Contains(kept, cancellation) {
		return true, nil
	}
	isKept, err := tx.sql.Find(sqlOperatorAwaitsPivot, []any{r.ID}, new(int64))
	if err != nil {
		return false, err
	}
	if isKept {
		return true, nil
	}
	ranges, err := tx.cancellationKeys(r)
	if err != nil {
		return false, err
	}
	return tx.hasOpenCancellation(ranges, tx.sql.Now())
}
