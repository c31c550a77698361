-- Pivots, and runs that belong to an order.
ALTER TABLE runs ADD COLUMN order_cancelled INTEGER NOT NULL DEFAULT 0;
ALTER TABLE runs ADD COLUMN stale_payloads INTEGER NOT NULL DEFAULT 0;
ALTER TABLE run_steps ADD COLUMN pivot INTEGER NOT NULL DEFAULT 0;
ALTER TABLE run_steps ADD COLUMN acknowledged INTEGER NOT NULL DEFAULT 0;
CREATE INDEX run_steps_pivots ON run_steps (run_id) WHERE pivot = 1;

-- A rollback asks about no step that was done when an operator cancelled its run.
UPDATE run_steps SET acknowledged = 1
WHERE run_id IN (SELECT id FROM runs WHERE state IN ('rolling_back', 'cancelled') AND cancelled = 1)
  AND (SELECT ended_seq FROM outbox WHERE id = run_steps.ticket_id AND status = 'done')
    < (SELECT min(seq) FROM operator_log WHERE subject = 'run ' || run_steps.run_id AND act = 'run.cancelled');

CREATE TABLE private_payloads (
  ticket_id  INTEGER PRIMARY KEY REFERENCES outbox (id) ON DELETE CASCADE,
  payload    TEXT    NOT NULL
) STRICT;

-- A run that is ending, or whose rollback awaits a pivot, must hear of a backoff, to withdraw the step.
DROP TRIGGER outbox_step_changed;
CREATE TRIGGER outbox_step_changed AFTER UPDATE OF processed_at, cause_args ON outbox
WHEN NEW.idempotency_key > 'comanda.step:' AND NEW.idempotency_key < 'comanda.step;' AND NEW.status <> 'processing'
BEGIN
  UPDATE runs
  SET due = 1, version = version + 1
  WHERE id = (SELECT run_id FROM run_steps WHERE ticket_id = NEW.id)
    AND state <> 'completed'
    AND state <> 'failed'
    AND NOT (OLD.status = 'processing' AND NEW.status = 'pending' AND state = 'running' AND cancelled = 0 AND order_cancelled = 0 AND failed_step = '')
    AND NOT (
      OLD.status = 'processing'
      AND NEW.status = 'done'
      AND EXISTS (
        SELECT 1
        FROM outbox
        WHERE status || '' = 'pending'
          AND id = (
            SELECT (
              SELECT ticket_id
              FROM run_steps
              WHERE run_id = own.run_id AND step = own.step AND undo = own.undo
              ORDER BY item DESC
              LIMIT 1
            )
            FROM run_steps AS own
            WHERE own.ticket_id = NEW.id
          )
      )
    );
END;
