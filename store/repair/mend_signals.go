package repair

import "comanda/store/outbox"

const sqlDispatchAgain = `UPDATE outbox SET due_at = 0 WHERE status = 'pending' AND NOT (` + outbox.NotKept + `)`

// mendSignals has the kept signals filed again, or their timeouts would win.
func (m *mender) mendSignals() error { return m.sql.Do(sqlDispatchAgain) }

const (
	// The deadline of a run that was queued began with its turn, and only its timer knew that time. So it begins again.
	sqlRebuildDeadlines = `INSERT INTO run_timers (run_id, step, due_at, length_ms)
	SELECT r.id, '', CASE WHEN r.exclusive_to IS NULL THEN r.started_at ELSE $1 END + d.deadline_ms, d.deadline_ms
	FROM runs AS r JOIN workflow_definitions AS d ON d.digest = r.digest WHERE r.state = 'running' AND r.queue_place <= 0 AND d.deadline_ms > 0 ON CONFLICT DO NOTHING`

	lacksTimer       = ` FROM run_steps WHERE passed = 'waiting' AND NOT EXISTS (SELECT 1 FROM run_timers AS t WHERE t.run_id = run_steps.run_id AND t.step = run_steps.step)`
	sqlReplanWaiting = `UPDATE runs SET due = 1, version = version + 1 WHERE id IN (SELECT run_id` + lacksTimer + `)
	OR state = 'running' AND NOT EXISTS (SELECT 1 FROM run_steps WHERE run_id = runs.id)`
	sqlRestartWaits = `DELETE` + lacksTimer
)

// mendTimers has each step without a timer begin its wait again, with its whole timeout.
func (m *mender) mendTimers() error {
	if err := m.rebuild("run_timers", sqlRebuildDeadlines, m.sql.Now()); err != nil {
		return err
	}
	if err := m.sql.Do(sqlReplanWaiting); err != nil {
		return err
	}
	return m.drop("run_steps", sqlRestartWaits)
}
