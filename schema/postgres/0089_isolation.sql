-- Keeps one run or one aggregate from holding up the others. The schema for SQLite explains the table and the triggers.
ALTER TABLE runs ADD COLUMN plan_crashes bigint NOT NULL DEFAULT 0;
ALTER TABLE targets ADD COLUMN trims_results bigint NOT NULL DEFAULT 0;
ALTER TABLE targets ADD COLUMN suspect_ticket bigint NOT NULL DEFAULT 0;
ALTER TABLE targets ADD COLUMN suspicion bigint NOT NULL DEFAULT 0;

CREATE TABLE step_windows (
  ticket_id  bigint NOT NULL PRIMARY KEY REFERENCES outbox (id) ON DELETE CASCADE,
  window_id  bigint NOT NULL,
  size       bigint NOT NULL,
  parallel   bigint NOT NULL,
  state      text COLLATE "C" NOT NULL DEFAULT 'waiting'
             CONSTRAINT step_windows_state CHECK (state = 'waiting' OR state = 'open' OR state = 'retrying' OR state = 'parked'),
  opened_at  bigint NOT NULL DEFAULT 0,
  behind_id  bigint NOT NULL DEFAULT 0
);

CREATE INDEX step_windows_by_state ON step_windows (window_id, state, ticket_id);

-- Gives a window's free slots to its next tickets.
CREATE FUNCTION fill_window(which bigint, slots bigint, most bigint, at bigint) RETURNS void LANGUAGE plpgsql SET search_path FROM CURRENT SET enable_seqscan = off AS $$
DECLARE opened bigint[];
BEGIN
  opened := ARRAY(
    SELECT ticket_id FROM step_windows WHERE window_id = which AND state = 'waiting' ORDER BY ticket_id
    LIMIT greatest(0, least(
      slots - (SELECT count(*) FROM step_windows WHERE window_id = which AND state = 'open'),
      nullif(most, 0) - (SELECT count(*) FROM step_windows WHERE window_id = which AND state IN ('open', 'retrying')))));
  IF cardinality(opened) = 0 THEN
    RETURN;
  END IF;
  UPDATE step_windows SET state = 'open', opened_at = at, behind_id = (SELECT max(id) FROM outbox) WHERE ticket_id = ANY (opened);
  UPDATE outbox
  SET due_at = greatest(not_before, at),
    detail = CASE cause WHEN 'outside_window' THEN '' ELSE detail END,
    cause = CASE cause WHEN 'outside_window' THEN '' ELSE cause END
  WHERE id = ANY (opened) AND due_at = 4611686018427387904;
END $$;

CREATE FUNCTION move_window() RETURNS trigger LANGUAGE plpgsql SET search_path FROM CURRENT SET enable_seqscan = off AS $$
BEGIN
  IF NOT EXISTS (SELECT FROM step_windows WHERE ticket_id = NEW.id) THEN
    RETURN NULL;
  END IF;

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

  PERFORM fill_window(window_id, size, parallel, greatest(1, least(coalesce(OLD.claimed_at, 1), coalesce(NEW.processed_at, NEW.due_at))))
  FROM step_windows WHERE ticket_id = NEW.id;

  DELETE FROM step_windows
  WHERE ticket_id = NEW.id AND state = 'parked' AND (parallel = 0 OR NEW.status = 'done' OR NEW.status = 'discarded');
  RETURN NULL;
END $$;
CREATE TRIGGER outbox_window_moves AFTER UPDATE OF processed_at, cause_args ON outbox FOR EACH ROW
  WHEN (
    NEW.idempotency_key > 'comanda.step:' AND NEW.idempotency_key < 'comanda.step;' AND NEW.status <> 'processing'
    AND NOT (OLD.status = 'processing' AND NEW.status = 'done')
  )
  EXECUTE FUNCTION move_window();

-- The successes of one statement move their windows together.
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
    WITH gone AS (DELETE FROM step_windows WHERE ticket_id = ANY (tickets) RETURNING window_id, size, parallel, ticket_id)
    SELECT window_id, max(size) AS size, max(parallel) AS parallel, max(ticket_id) AS ticket_id FROM gone GROUP BY window_id
  LOOP
    PERFORM fill_window(freed.window_id, freed.size, freed.parallel, greatest(1, least(claimed_at, processed_at)))
    FROM outbox WHERE id = freed.ticket_id;
  END LOOP;
END $$;
