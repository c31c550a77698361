package runs

import (
	"strings"

	"comanda/store/db"
	"comanda/store/outbox/form"
)

// If comanda_tx_results has the success of an undo for which comanda has no ticket, a lost database had begun to roll that run back.
// The run must not go forward, since it would ship what was refunded. Package queue looks for the rows.

// byRestore is a value of runs.cancelled_by.
const byRestore = "restore"

const (
	// The step need not be done, since the backup may be older than its end. A signal's ticket has no step's key, and its undo
	// would prove nothing, since a run that goes forward compensates a late signal.
	sqlUnplannedUndos = `SELECT outbox.idempotency_key || ':undo' FROM runs
	JOIN run_steps AS step ON step.run_id = runs.id JOIN outbox ON outbox.id = step.ticket_id
	WHERE runs.id` + inList + ` AND step.undo = 0 AND outbox.effect_type <> '` + form.TicketSignal + `'
	AND runs.state || '' = 'running' AND runs.cancelled = 0 AND ` + hasUndo + ` AND NOT ` + isPastPivot + `
	AND (SELECT 1 FROM run_steps AS u WHERE u.run_id = runs.id AND u.step = step.step AND u.undo = 1 AND u.item = step.item) IS NULL`

	sqlRunsOfSteps = `SELECT DISTINCT run_id FROM run_steps WHERE ticket_id IN (SELECT id FROM outbox WHERE idempotency_key` + inKeys + `)
	ORDER BY run_id`
	sqlMayBeCancelled = `SELECT 1 FROM runs WHERE id = $1 AND ` + MayBeCancelled + ` AND NOT ` + isPastPivot
)

// UnplannedUndos lists the keys that a rollback would give to its undos, for those of some runs that go forward before their pivots.
func (tx *Tx) UnplannedUndos(runs []int64) ([]string, error) {
	return db.Collect(tx.sql, sqlUnplannedUndos, []any{db.IDList(runs)}, db.ScanText)
}

// ResumeRollbacks takes those of UnplannedUndos that have a stored success. It cancels their runs, and returns them. As with a
// cancellation by a ticket, a run stays held after a restore, and a pivot in flight or in doubt has its say.
func (tx *Tx) ResumeRollbacks(undos []string) (cancelled []int64, err error) {
	var steps []string
	for _, key := range undos {
		steps = append(steps, strings.TrimSuffix(key, ":undo"))
	}
	runs, err := db.Collect(tx.sql, sqlRunsOfSteps, []any{db.TextList(steps)}, db.ScanID)
	if err != nil {
		return nil, err
	}
	for _, run := range runs {
		mayBeCancelled, err := tx.sql.Find(sqlMayBeCancelled, []any{run}, new(int64))
		if err != nil {
			return nil, err
		}
		if !mayBeCancelled { // it keeps a cancellation already, or has stopped or passed its pivot since the caller's read
			continue
		}
		err = tx.resumeRollback(run)
		if err != nil {
			return nil, err
		}
		cancelled = append(cancelled, run)
	}
	return cancelled, nil
}

func (tx *Tx) resumeRollback(run int64) error {
	pivot, err := tx.pivotState(run)
	if err != nil {
		return err
	}
	return tx.requestCancel(run, pivot < atPivot, byRestore, stopCause{})
}
