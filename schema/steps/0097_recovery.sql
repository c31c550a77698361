-- Lets a run's key reach its rerun, a refresh rebuild payloads, a retry read a response again, and an alert name its effects.
-- called_off tells a cancellation from a deadline or a failure.
ALTER TABLE runs ADD COLUMN called_off INTEGER NOT NULL DEFAULT 0;
ALTER TABLE runs ADD COLUMN rerun_key TEXT;
ALTER TABLE run_steps ADD COLUMN stale_payload INTEGER NOT NULL DEFAULT 0;
ALTER TABLE targets ADD COLUMN canary_ticket INTEGER NOT NULL DEFAULT 0;
ALTER TABLE targets ADD COLUMN doubled_ticket INTEGER NOT NULL DEFAULT 0;
ALTER TABLE alerts ADD COLUMN subjects TEXT NOT NULL DEFAULT '';

-- The key of a rerun contains that of its run, unless that has over 200 bytes.
UPDATE runs SET rerun_key = 'comanda.rerun:' || (SELECT idempotency_key FROM outbox WHERE outbox.id = runs.id)
WHERE id IN (
  SELECT (SELECT id FROM outbox WHERE idempotency_key = substr(rerun.idempotency_key, 15))
  FROM outbox AS rerun
  WHERE rerun.idempotency_key > 'comanda.rerun:' AND rerun.idempotency_key < 'comanda.rerun;'
);

-- A longer key was hashed. That rerun has its run's aggregate and input, and was added together with a line of the operator log.
UPDATE runs SET rerun_key = (
  SELECT min(rerun.idempotency_key)
  FROM outbox AS own, outbox AS rerun, operator_log AS line
  WHERE own.id = runs.id AND rerun.aggregate_id = own.aggregate_id AND rerun.effect_type = own.effect_type AND rerun.payload = own.payload
    AND substr(rerun.idempotency_key, 1, 14) = 'comanda.rerun:' AND length(rerun.idempotency_key) = 78
    AND line.subject = 'run ' || runs.id AND line.action = 'run rerun' AND line.at = rerun.created_at
  GROUP BY own.id
  HAVING count(*) = 1
)
WHERE rerun_key IS NULL
  AND id IN (SELECT CAST(substr(subject, 5) AS BIGINT) FROM operator_log WHERE act <> 'ticket' AND action = 'run rerun');

CREATE INDEX comanda_runs_by_rerun ON runs (rerun_key) WHERE rerun_key IS NOT NULL;

DROP VIEW runs_v;

CREATE VIEW runs_v AS
SELECT
  r.id,
  o.idempotency_key,
  r.workflow,
  o.aggregate_id,
  r.state,
  r.waits_for,
  r.failed_step,
  r.incomplete,
  o.payload AS input,
  strftime('%Y-%m-%dT%H:%M:%fZ', r.started_at / 1000.0, 'unixepoch') AS started_at,
  strftime('%Y-%m-%dT%H:%M:%fZ', r.ended_at / 1000.0, 'unixepoch') AS ended_at,
  r.output,
  (SELECT strftime('%Y-%m-%dT%H:%M:%fZ', due_at / 1000.0, 'unixepoch') FROM run_timers WHERE run_id = r.id AND step = '') AS deadline_at,
  r.parent_id,
  r.first_key,
  r.iteration,
  r.next_id,
  CASE WHEN r.queue_place > 0 AND r.state = 'running' THEN 1 ELSE 0 END AS queued,
  CASE r.cancelled WHEN 1 THEN r.cancelled_by ELSE '' END AS cancelled_by,
  CASE (SELECT status FROM outbox WHERE idempotency_key = r.rerun_key) WHEN 'discarded' THEN NULL ELSE r.rerun_key END AS rerun_key
FROM runs AS r
JOIN outbox AS o ON o.id = r.id;
