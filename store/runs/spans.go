package runs

import "comanda/store/db"

// StepSpan is the time of all tickets of a step, or of all their undos, in Unix milliseconds.
type StepSpan struct {
	Step     string
	IsUndo   bool
	From, To int64 // To is 0 while one of them has not ended
}

const sqlStepSpans = `SELECT step, undo = 1, min(created_at), CASE WHEN count(ended_at) = count(*) THEN max(ended_at) ELSE 0 END FROM (
	SELECT s.step, s.undo, outbox.created_at,
		CASE WHEN s.child_id IS NULL THEN outbox.processed_at ELSE (SELECT ended_at FROM runs WHERE id = s.child_id) END AS ended_at
	FROM ` + withTickets + ` WHERE s.run_id = $1) AS timed GROUP BY step, undo HAVING min(created_at) IS NOT NULL`

// StepSpans leaves out the steps without a ticket.
func (tx *Tx) StepSpans(run int64) ([]StepSpan, error) {
	return db.Collect(tx.sql, sqlStepSpans, []any{run}, func(scan func(...any) error, s *StepSpan) error {
		return scan(&s.Step, &s.IsUndo, &s.From, &s.To)
	})
}
