-- Keeps one run or one aggregate from holding up the others.
ALTER TABLE runs ADD COLUMN plan_crashes INTEGER NOT NULL DEFAULT 0;
ALTER TABLE targets ADD COLUMN trims_results INTEGER NOT NULL DEFAULT 0;
ALTER TABLE targets ADD COLUMN suspect_ticket INTEGER NOT NULL DEFAULT 0;
ALTER TABLE targets ADD COLUMN suspicion INTEGER NOT NULL DEFAULT 0;

CREATE TABLE step_windows (
  ticket_id  INTEGER NOT NULL PRIMARY KEY REFERENCES outbox (id) ON DELETE CASCADE,
  window_id  INTEGER NOT NULL,           -- shared by the tickets of one step, or of its undo
  size       INTEGER NOT NULL,           -- the most tickets that may be open
  parallel   INTEGER NOT NULL,           -- the most tickets that may be open or retrying; 0 is no limit
  state      TEXT    NOT NULL DEFAULT 'waiting'
             CONSTRAINT step_windows_state CHECK (state = 'waiting' OR state = 'open' OR state = 'retrying' OR state = 'parked'),
  opened_at  INTEGER NOT NULL DEFAULT 0, -- when it got its slot, or a little earlier
  behind_id  INTEGER NOT NULL DEFAULT 0  -- the newest ticket at that time, behind which it stands in the queue
) STRICT;

CREATE INDEX step_windows_by_state ON step_windows (window_id, state, ticket_id);

CREATE TRIGGER step_windows_opened AFTER UPDATE OF opened_at ON step_windows
BEGIN
  UPDATE outbox
  SET due_at = max(not_before, NEW.opened_at),
    detail = CASE cause WHEN 'outside_window' THEN '' ELSE detail END,
    cause = CASE cause WHEN 'outside_window' THEN '' ELSE cause END
  WHERE id = NEW.ticket_id AND due_at = 4611686018427387904;
END;

CREATE TRIGGER outbox_window_moves AFTER UPDATE OF processed_at, cause_args ON outbox
WHEN NEW.idempotency_key > 'comanda.step:' AND NEW.idempotency_key < 'comanda.step;' AND NEW.status <> 'processing'
  AND EXISTS (SELECT 1 FROM step_windows WHERE ticket_id = NEW.id)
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
