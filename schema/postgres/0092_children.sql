-- Gives runs children, chains and exclusive aggregates. The schema for SQLite explains the columns.
ALTER TABLE workflow_definitions ADD COLUMN exclusive text COLLATE "C" NOT NULL DEFAULT '';
ALTER TABLE runs ADD COLUMN parent_id bigint;
ALTER TABLE runs ADD COLUMN root_id bigint;
ALTER TABLE runs ADD COLUMN descendants bigint NOT NULL DEFAULT 0;
ALTER TABLE runs ADD COLUMN first_id bigint;
ALTER TABLE runs ADD COLUMN first_key text COLLATE "C";
ALTER TABLE runs ADD COLUMN previous_id bigint;
ALTER TABLE runs ADD COLUMN next_id bigint;
ALTER TABLE runs ADD COLUMN iteration bigint NOT NULL DEFAULT 1;
ALTER TABLE runs ADD COLUMN continued bigint NOT NULL DEFAULT 0;
ALTER TABLE runs ADD COLUMN exclusive_to text COLLATE "C";
ALTER TABLE runs ADD COLUMN queue_place bigint NOT NULL DEFAULT 0;
ALTER TABLE runs ADD COLUMN deadline_above bigint NOT NULL DEFAULT 0;
ALTER TABLE workflows ADD COLUMN removed bigint NOT NULL DEFAULT 0;
ALTER TABLE run_steps ADD COLUMN child_id bigint;
ALTER TABLE run_steps ADD COLUMN child text COLLATE "C" NOT NULL DEFAULT '';
ALTER TABLE run_steps ADD COLUMN child_decision text COLLATE "C" NOT NULL DEFAULT '';
ALTER TABLE run_steps ADD COLUMN unreached_seq bigint NOT NULL DEFAULT 0;

CREATE INDEX runs_by_parent ON runs (parent_id) WHERE parent_id IS NOT NULL;

CREATE INDEX runs_newest ON runs (first_key) WHERE first_key IS NOT NULL AND next_id IS NULL;

CREATE INDEX runs_exclusive ON runs (exclusive_to, workflow, queue_place) WHERE exclusive_to IS NOT NULL AND ended_at IS NULL;

CREATE INDEX run_steps_running_children ON run_steps (run_id, step) WHERE child = 'running';

-- A child run keeps its slot in a window until its last plan.
CREATE OR REPLACE FUNCTION mark_runs_after_successes(tickets bigint[]) RETURNS void LANGUAGE plpgsql SET search_path FROM CURRENT SET enable_seqscan = off AS $$
DECLARE freed record;
BEGIN
  UPDATE runs
  SET due = 1, version = version + 1
  WHERE state <> 'completed'
    AND state <> 'failed'
    AND id = ANY (ARRAY(
      SELECT run_id
      FROM run_steps AS own
      WHERE ticket_id = ANY (tickets)
        AND 'pending' IS DISTINCT FROM (
          SELECT status
          FROM outbox
          WHERE id = (
            SELECT ticket_id
            FROM run_steps
            WHERE run_id = own.run_id AND step = own.step AND undo = own.undo
            ORDER BY item DESC
            LIMIT 1
          )
        )
    ));
  IF NOT EXISTS (SELECT FROM step_windows WHERE ticket_id = ANY (tickets)) THEN
    RETURN;
  END IF;
  FOR freed IN
    WITH gone AS (
      DELETE FROM step_windows WHERE ticket_id = ANY (tickets) AND (SELECT 1 FROM runs WHERE id = ticket_id) IS NULL
      RETURNING window_id, size, parallel, ticket_id
    )
    SELECT window_id, max(size) AS size, max(parallel) AS parallel, max(ticket_id) AS ticket_id FROM gone GROUP BY window_id
  LOOP
    PERFORM fill_window(freed.window_id, freed.size, freed.parallel, greatest(1, least(claimed_at, processed_at)))
    FROM outbox WHERE id = freed.ticket_id;
  END LOOP;
END $$;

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
  (SELECT iso_time(due_at) FROM run_timers WHERE run_id = r.id AND step = '') AS deadline_at,
  r.parent_id,
  r.first_key,
  r.iteration,
  r.next_id,
  CASE WHEN r.queue_place > 0 AND r.state = 'running' THEN 1 ELSE 0 END AS queued,
  CASE r.cancelled WHEN 1 THEN r.cancelled_by ELSE '' END AS cancelled_by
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
  CASE
    WHEN s.child = '' THEN coalesce(t.status, s.passed)
    WHEN s.child = 'completed' THEN 'done'
    WHEN s.child_decision <> '' THEN s.child_decision
    WHEN s.child = 'running' THEN 'processing'
    WHEN s.child = 'waiting' OR s.child = 'failed' THEN 'review'
    ELSE 'dead'
  END AS status,
  s.result,
  (SELECT iso_time(due_at) FROM run_timers WHERE run_id = s.run_id AND step = s.step) AS timeout_at,
  s.child_id
FROM run_steps AS s
JOIN outbox AS started ON started.id = s.run_id
LEFT JOIN outbox AS t ON t.id = s.ticket_id;
