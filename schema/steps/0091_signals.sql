-- Lets a run wait for a signal, and gives it a deadline and an output. The schema for SQLite explains the tables.
ALTER TABLE workflow_definitions ADD COLUMN deadline_ms INTEGER NOT NULL DEFAULT 0;
ALTER TABLE runs ADD COLUMN cancelled_by TEXT NOT NULL DEFAULT '';
ALTER TABLE runs ADD COLUMN output TEXT;
ALTER TABLE run_steps ADD COLUMN verdict TEXT NOT NULL DEFAULT '';
ALTER TABLE run_steps DROP CONSTRAINT run_steps_ticket_or_passed;
ALTER TABLE run_steps ADD CONSTRAINT run_steps_ticket_or_passed CHECK ((ticket_id IS NOT NULL) = (passed = '' OR passed = 'done_late'));

CREATE TABLE run_signals (
  ticket_id  INTEGER NOT NULL PRIMARY KEY REFERENCES outbox (id) ON DELETE CASCADE,
  run_key    TEXT    NOT NULL,
  name       TEXT    NOT NULL,
  kept       INTEGER NOT NULL
) STRICT;

CREATE INDEX run_signals_by_run ON run_signals (run_key, kept);

CREATE TABLE run_timers (
  run_id     INTEGER NOT NULL REFERENCES runs (id) ON DELETE CASCADE,
  step       TEXT    NOT NULL,
  due_at     INTEGER NOT NULL,
  length_ms  INTEGER NOT NULL,
  PRIMARY KEY (run_id, step)
) STRICT;

CREATE INDEX run_timers_due ON run_timers (due_at);

CREATE INDEX run_steps_waiting ON run_steps (run_id) WHERE passed = 'waiting';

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
  (SELECT strftime('%Y-%m-%dT%H:%M:%fZ', due_at / 1000.0, 'unixepoch') FROM run_timers WHERE run_id = r.id AND step = '') AS deadline_at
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
  coalesce(t.status, s.passed) AS status,
  s.result,
  (SELECT strftime('%Y-%m-%dT%H:%M:%fZ', due_at / 1000.0, 'unixepoch') FROM run_timers WHERE run_id = s.run_id AND step = s.step) AS timeout_at
FROM run_steps AS s
JOIN outbox AS started ON started.id = s.run_id
LEFT JOIN outbox AS t ON t.id = s.ticket_id;
