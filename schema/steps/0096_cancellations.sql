-- Lets a cancellation hold its run's steps from its commit on, and a run tell an operator of the steps that stay done.
ALTER TABLE runs ADD COLUMN stalled INTEGER NOT NULL DEFAULT 0;
ALTER TABLE runs ADD COLUMN cancelled_late INTEGER NOT NULL DEFAULT 0;
ALTER TABLE run_steps ADD COLUMN known INTEGER NOT NULL DEFAULT 0;

-- A late signal may have an ended run planned again, and its old steps must then call no operator.
UPDATE run_steps SET known = 1
WHERE run_id IN (SELECT id FROM runs WHERE state IN ('running', 'rolling_back', 'cancelled') AND cancelled = 1)
  AND (acknowledged = 1 OR (SELECT state <> 'rolling_back' OR has_ended = 1 FROM runs WHERE id = run_id))
  AND (SELECT status FROM outbox WHERE id = ticket_id) = 'done';

CREATE INDEX comanda_open_cancellations ON outbox (
  (status || ''),
  (CASE WHEN instr(payload, char(92)) > 0 OR length(payload) > 600 THEN ''
    ELSE trim(trim(substr(payload, instr(payload, ':') + 1), ' }' || char(9, 10, 13)), '"') END),
  due_at
) WHERE processed_at IS NULL AND effect_type || '' = 'comanda.cancel';

CREATE INDEX comanda_runs_begun ON runs (exclusive_to, workflow, id)
  WHERE exclusive_to IS NOT NULL AND queue_place + 0 = 0 AND first_id IS NULL;
