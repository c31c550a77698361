-- Runs start in batches, and one statement counts a batch.
CREATE FUNCTION count_new_runs() RETURNS trigger LANGUAGE plpgsql SET search_path FROM CURRENT AS $$
BEGIN
  INSERT INTO run_counts (workflow, state, n) SELECT workflow, state, count(*) FROM new_rows GROUP BY workflow, state
  ON CONFLICT (workflow, state) DO UPDATE SET n = run_counts.n + excluded.n;
  RETURN NULL;
END $$;

DROP TRIGGER runs_counts_new ON runs;
CREATE TRIGGER runs_counts_new AFTER INSERT ON runs REFERENCING NEW TABLE AS new_rows FOR EACH STATEMENT EXECUTE FUNCTION count_new_runs();

-- The statement that inserts steps looks for pruned keys by itself.
CREATE OR REPLACE TRIGGER outbox_key_was_pruned BEFORE INSERT ON outbox FOR EACH ROW
  WHEN (
    NEW.effect_type <> 'inventory_sync' AND NEW.effect_type <> 'issue_refund'
    AND (NEW.seq = 0 OR NOT starts_with(NEW.idempotency_key, 'comanda.step:'))
  )
  EXECUTE FUNCTION skip_pruned_key();

-- Only a later element can be pending, so a step without elements reads no ticket.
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
            WHERE run_id = own.run_id AND step = own.step AND undo = own.undo AND item > own.item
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
