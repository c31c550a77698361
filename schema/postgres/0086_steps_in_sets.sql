-- PostgreSQL prepares a table's checks and indexes anew for each statement, which costs several times as much as a row. So the
-- runs of the steps that one statement has taken from processing to done are marked as due together. Any other change of a step
-- is rare, and stays with the row trigger. The rules are those of outbox_step_changed on SQLite.

-- A success can't alter the plan while the last element of its step is still pending.
CREATE FUNCTION mark_runs_after_successes(tickets bigint[]) RETURNS void LANGUAGE plpgsql SET search_path FROM CURRENT SET enable_seqscan = off AS $$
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
END $$;

CREATE OR REPLACE FUNCTION mark_run_due() RETURNS trigger LANGUAGE plpgsql SET search_path FROM CURRENT SET enable_seqscan = off AS $$
BEGIN
  UPDATE runs
  SET due = 1, version = version + 1
  WHERE id = (SELECT run_id FROM run_steps WHERE ticket_id = NEW.id)
    AND state <> 'completed'
    AND state <> 'failed'
    AND NOT (OLD.status = 'processing' AND NEW.status = 'pending' AND state = 'running');
  RETURN NULL;
END $$;

DROP TRIGGER outbox_step_changed ON outbox;
CREATE TRIGGER outbox_step_changed AFTER UPDATE OF processed_at, cause_args ON outbox FOR EACH ROW
  WHEN (
    NEW.idempotency_key > 'comanda.step:' AND NEW.idempotency_key < 'comanda.step;' AND NEW.status <> 'processing'
    AND NOT (OLD.status = 'processing' AND NEW.status = 'done')
  )
  EXECUTE FUNCTION mark_run_due();

-- This function gains the steps, since a second trigger for whole statements would slow down every UPDATE of the outbox.
CREATE OR REPLACE FUNCTION give_way_together() RETURNS trigger LANGUAGE plpgsql SET search_path FROM CURRENT AS $$
DECLARE finished bigint[]; steps bigint[]; ticket bigint;
BEGIN
  finished := ARRAY(
    SELECT id FROM new_rows WHERE status IN ('done', 'discarded') AND effect_type <> 'inventory_sync' AND effect_type <> 'issue_refund'
    EXCEPT SELECT id FROM old_rows WHERE status IN ('done', 'discarded'));
  IF cardinality(finished) = 0 THEN
    RETURN NULL;
  END IF;
  FOREACH ticket IN ARRAY ARRAY(
    SELECT ticket_id FROM lines WHERE ticket_id = ANY (finished)
    UNION SELECT ticket_id FROM turns WHERE ticket_id = ANY (finished)
    UNION SELECT after_id FROM turns WHERE after_id = ANY (finished) ORDER BY 1)
  LOOP
    DELETE FROM lines WHERE ticket_id = ticket;
    IF FOUND THEN
      INSERT INTO turns (ticket_id, after_id) SELECT later.ticket_id, earlier.after_id FROM turns AS later, turns AS earlier
        WHERE later.after_id = ticket AND earlier.ticket_id = ticket ON CONFLICT DO NOTHING;
    END IF;
    DELETE FROM turns WHERE after_id = ticket OR ticket_id = ticket;
  END LOOP;
  steps := ARRAY(SELECT id FROM new_rows WHERE status = 'done' AND idempotency_key > 'comanda.step:' AND idempotency_key < 'comanda.step;');
  IF cardinality(steps) > 0 THEN
    PERFORM mark_runs_after_successes(ARRAY(SELECT unnest(steps) INTERSECT SELECT id FROM old_rows WHERE status = 'processing'));
  END IF;
  RETURN NULL;
END $$;
