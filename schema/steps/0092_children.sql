-- Gives runs children, chains and exclusive aggregates. The schema for SQLite explains the columns.
ALTER TABLE workflow_definitions ADD COLUMN exclusive TEXT NOT NULL DEFAULT '';
ALTER TABLE runs ADD COLUMN parent_id INTEGER;
ALTER TABLE runs ADD COLUMN root_id INTEGER;
ALTER TABLE runs ADD COLUMN descendants INTEGER NOT NULL DEFAULT 0;
ALTER TABLE runs ADD COLUMN first_id INTEGER;
ALTER TABLE runs ADD COLUMN first_key TEXT;
ALTER TABLE runs ADD COLUMN previous_id INTEGER;
ALTER TABLE runs ADD COLUMN next_id INTEGER;
ALTER TABLE runs ADD COLUMN iteration INTEGER NOT NULL DEFAULT 1;
ALTER TABLE runs ADD COLUMN continued INTEGER NOT NULL DEFAULT 0;
ALTER TABLE runs ADD COLUMN exclusive_to TEXT;
ALTER TABLE runs ADD COLUMN queue_place INTEGER NOT NULL DEFAULT 0;
ALTER TABLE runs ADD COLUMN deadline_above INTEGER NOT NULL DEFAULT 0;
ALTER TABLE workflows ADD COLUMN removed INTEGER NOT NULL DEFAULT 0;
ALTER TABLE run_steps ADD COLUMN child_id INTEGER;
ALTER TABLE run_steps ADD COLUMN child TEXT NOT NULL DEFAULT '';
ALTER TABLE run_steps ADD COLUMN child_decision TEXT NOT NULL DEFAULT '';
ALTER TABLE run_steps ADD COLUMN unreached_seq INTEGER NOT NULL DEFAULT 0;

CREATE INDEX runs_by_parent ON runs (parent_id) WHERE parent_id IS NOT NULL;

CREATE INDEX runs_newest ON runs (first_key) WHERE first_key IS NOT NULL AND next_id IS NULL;

CREATE INDEX runs_exclusive ON runs (exclusive_to, workflow, queue_place) WHERE exclusive_to IS NOT NULL AND ended_at IS NULL;

CREATE INDEX run_steps_running_children ON run_steps (run_id, step) WHERE child = 'running';

DROP TRIGGER outbox_window_moves;
CREATE TRIGGER outbox_window_moves AFTER UPDATE OF processed_at, cause_args ON outbox
WHEN NEW.idempotency_key > 'comanda.step:' AND NEW.idempotency_key < 'comanda.step;' AND NEW.status <> 'processing'
  AND EXISTS (SELECT 1 FROM step_windows WHERE ticket_id = NEW.id)
  AND NOT EXISTS (SELECT 1 FROM runs WHERE id = NEW.id)
BEGIN
  -- A ticket gives up its slot after its first attempt. It counts towards parallel until it ends or needs an operator.
  UPDATE step_windows
  SET state = CASE
    WHEN NEW.status <> 'pending' THEN 'parked'
    WHEN parallel > 0 AND state = 'parked' THEN 'waiting'
    WHEN NEW.due_at = 4611686018427387904 THEN state
    WHEN state = 'open' AND OLD.status = 'pending' THEN state
    WHEN parallel > 0 AND state = 'waiting' THEN state
    WHEN parallel > 0 THEN 'retrying'
    ELSE 'parked'
  END
  WHERE ticket_id = NEW.id;

  -- An operator's retry keeps to the limit.
  UPDATE outbox
  SET due_at = 4611686018427387904, detail = 'it waits for earlier elements of its step', cause = 'outside_window'
  WHERE id = NEW.id AND due_at <> 4611686018427387904 AND (SELECT state FROM step_windows WHERE ticket_id = NEW.id) = 'waiting';

  UPDATE outbox SET due_at = 0 WHERE id = NEW.id AND NEW.status <> 'pending' AND NEW.due_at = 4611686018427387904;

  -- The next ticket takes a free slot. The earlier of two times has passed even if the clock was set in between.
  UPDATE step_windows
  SET state = 'open',
    opened_at = max(1, min(coalesce(OLD.claimed_at, 1), coalesce(NEW.processed_at, NEW.due_at))),
    behind_id = (SELECT max(id) FROM outbox)
  WHERE ticket_id = (
    SELECT (SELECT min(ticket_id) FROM step_windows WHERE window_id = own.window_id AND state = 'waiting')
    FROM step_windows AS own
    WHERE own.ticket_id = NEW.id
      AND own.size > (SELECT count(*) FROM step_windows WHERE window_id = own.window_id AND state = 'open')
      AND (
        own.parallel = 0
        OR own.parallel > (SELECT count(*) FROM step_windows WHERE window_id = own.window_id AND state IN ('open', 'retrying'))
      )
  );

  DELETE FROM step_windows
  WHERE ticket_id = NEW.id AND state = 'parked' AND (parallel = 0 OR NEW.status = 'done' OR NEW.status = 'discarded');
END;

DROP VIEW runs_v;
DROP VIEW run_steps_v;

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
  CASE r.cancelled WHEN 1 THEN r.cancelled_by ELSE '' END AS cancelled_by
FROM runs AS r
JOIN outbox AS o ON o.id = r.id;

CREATE VIEW run_steps_v AS
SELECT
  s.run_id,
  started.idempotency_key AS run_key,
  s.step,
  s.item,
  s.undo,
  s.ticket_id,
  CASE
    WHEN s.child = '' THEN coalesce(t.status, s.passed)
    WHEN s.child = 'completed' THEN 'done'
    WHEN s.child_decision <> '' THEN s.child_decision
    WHEN s.child = 'running' THEN 'processing'
    WHEN s.child = 'waiting' OR s.child = 'failed' THEN 'review'
    ELSE 'dead'
  END AS status,
  s.result,
  (SELECT strftime('%Y-%m-%dT%H:%M:%fZ', due_at / 1000.0, 'unixepoch') FROM run_timers WHERE run_id = s.run_id AND step = s.step) AS timeout_at,
  s.child_id
FROM run_steps AS s
JOIN outbox AS started ON started.id = s.run_id
LEFT JOIN outbox AS t ON t.id = s.ticket_id;
