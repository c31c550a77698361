-- The success of a ticket that holds no other back leaves this trigger nothing to do, so it no longer runs then.
DROP TRIGGER outbox_counts_move;

CREATE TRIGGER outbox_counts_move AFTER UPDATE OF id, status, effect_type ON outbox
WHEN (OLD.status <> NEW.status OR OLD.effect_type <> NEW.effect_type OR OLD.id <> NEW.id)
  AND (
    OLD.status NOT IN ('pending', 'processing')
    OR OLD.claimed_seq = NEW.claimed_seq AND OLD.ended_seq = NEW.ended_seq
    OR NEW.status NOT IN ('pending', 'processing')
      AND (
        NEW.status <> 'done'
        OR OLD.ended_seq = NEW.ended_seq
        OR NEW.effect_type <> 'inventory_sync' AND NEW.effect_type <> 'issue_refund'
          AND (EXISTS (SELECT 1 FROM lines WHERE ticket_id = OLD.id) OR EXISTS (SELECT 1 FROM turns))
      )
  )
BEGIN
  INSERT INTO ticket_counts (effect_type, status, n)
  SELECT NEW.effect_type, NEW.status, 1
  WHERE NEW.status NOT IN ('pending', 'processing') AND (NEW.status <> 'done' OR OLD.ended_seq = NEW.ended_seq)
  ON CONFLICT (effect_type, status) DO UPDATE SET n = n + 1;

  -- Let watchers see a change that is neither a claim nor its end.
  UPDATE sequence
  SET value = value + 1
  WHERE OLD.status NOT IN ('pending', 'processing') OR OLD.claimed_seq = NEW.claimed_seq AND OLD.ended_seq = NEW.ended_seq;

  UPDATE ticket_counts SET n = n - 1 WHERE effect_type = OLD.effect_type AND status = OLD.status;
  DELETE FROM ticket_replaced WHERE id = OLD.id;

  -- A finished ticket holds no other back.
  DELETE FROM lines WHERE ticket_id = OLD.id AND NEW.status IN ('done', 'discarded');
  DELETE FROM turns WHERE (after_id = OLD.id OR ticket_id = OLD.id) AND NEW.status IN ('done', 'discarded');
END;

-- Most steps have only item 0, so no last element is searched for that. A step with elements pays one needless plan.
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
            WHERE own.ticket_id = NEW.id AND own.item > 0
          )
      )
    );
END;
