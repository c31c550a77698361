-- Lets a run wait for a signal, and gives it a deadline and an output. The schema for SQLite explains the tables.
ALTER TABLE workflow_definitions ADD COLUMN deadline_ms bigint NOT NULL DEFAULT 0;
ALTER TABLE runs ADD COLUMN cancelled_by text COLLATE "C" NOT NULL DEFAULT '';
ALTER TABLE runs ADD COLUMN output text COLLATE "C";
ALTER TABLE run_steps ADD COLUMN verdict text COLLATE "C" NOT NULL DEFAULT '';
ALTER TABLE run_steps DROP CONSTRAINT run_steps_ticket_or_passed;
ALTER TABLE run_steps ADD CONSTRAINT run_steps_ticket_or_passed CHECK ((ticket_id IS NOT NULL) = (passed = '' OR passed = 'done_late'));

CREATE TABLE run_signals (
  ticket_id  bigint NOT NULL PRIMARY KEY REFERENCES outbox (id) ON DELETE CASCADE,
  run_key    text COLLATE "C" NOT NULL,
  name       text COLLATE "C" NOT NULL,
  kept       bigint NOT NULL
);

CREATE INDEX run_signals_by_run ON run_signals (run_key, kept);

CREATE TABLE run_timers (
  run_id     bigint NOT NULL REFERENCES runs (id) ON DELETE CASCADE,
  step       text COLLATE "C" NOT NULL,
  due_at     bigint NOT NULL,
  length_ms  bigint NOT NULL,
  PRIMARY KEY (run_id, step)
);

CREATE INDEX run_timers_due ON run_timers (due_at);

CREATE INDEX run_steps_waiting ON run_steps (run_id) WHERE passed = 'waiting';

-- Each timer leaves a dead entry in run_timers_due, where the next search begins, until a vacuum.
ALTER TABLE run_timers SET (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 5000);

-- Replacing a view keeps its grants.
CREATE OR REPLACE VIEW runs_v AS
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
  iso_time(r.started_at) AS started_at,
  iso_time(r.ended_at) AS ended_at,
  r.output,
  (SELECT iso_time(due_at) FROM run_timers WHERE run_id = r.id AND step = '') AS deadline_at
FROM runs AS r
JOIN outbox AS o ON o.id = r.id;

CREATE OR REPLACE VIEW run_steps_v AS
SELECT
  s.run_id,
  started.idempotency_key AS run_key,
  s.step,
  s.item,
  s.undo,
  s.ticket_id,
  coalesce(t.status, s.passed) AS status,
  s.result,
  (SELECT iso_time(due_at) FROM run_timers WHERE run_id = s.run_id AND step = s.step) AS timeout_at
FROM run_steps AS s
JOIN outbox AS started ON started.id = s.run_id
LEFT JOIN outbox AS t ON t.id = s.ticket_id;
