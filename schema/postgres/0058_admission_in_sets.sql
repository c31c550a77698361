-- Admission costs the same on tables of any size. A session keeps its plans, and the statistics may know no arrival that
-- waits. So no statement here leaves the planner a join whose order it could choose: each finds its rows by a list.
-- width_bucket finds a value's position in a sorted list, by a binary search.

DROP FUNCTION number_arrivals, admit_numbered;

-- Gives the first arrivals the numbers after taken, and returns their tickets in that order. A row that another client
-- holds is left for the next call, with the later ones of its aggregate.
CREATE FUNCTION number_arrivals(taken bigint, OUT tickets bigint[]) LANGUAGE plpgsql SET search_path FROM CURRENT AS $$
DECLARE places bigint[]; addresses tid[]; trim_due boolean;
BEGIN
  SELECT coalesce(array_agg(ticket_id ORDER BY place), '{}'), array_agg(place ORDER BY place), array_agg(address), bool_or(place % 500 = 0)
    INTO tickets, places, addresses, trim_due FROM (
    SELECT address, place, ticket_id, bool_and(is_ours OR aggregate_id IS NULL) OVER (PARTITION BY aggregate_id ORDER BY place) AS free FROM (
      SELECT first.*, locked.aggregate_id IS NOT NULL AS is_ours,
        coalesce(locked.aggregate_id, (SELECT aggregate_id FROM outbox WHERE id = ticket_id)) AS aggregate_id -- NULL if the ticket is gone
      FROM (SELECT ctid AS address, place, ticket_id FROM arrivals WHERE seq = 0 ORDER BY place LIMIT 500) AS first
      LEFT JOIN LATERAL (SELECT aggregate_id FROM outbox WHERE id = ticket_id FOR NO KEY UPDATE SKIP LOCKED) AS locked ON TRUE
    ) AS tried
  ) AS judged WHERE free;
  UPDATE arrivals SET seq = taken + width_bucket(place, places) WHERE ctid = ANY (addresses);
  -- A search for old rows walks past those that were deleted since the last vacuum, so a lone ticket does not make one.
  IF trim_due THEN
    DELETE FROM arrivals WHERE ctid = ANY (ARRAY(SELECT ctid FROM arrivals WHERE seq BETWEEN 1 AND taken - 100000 ORDER BY seq LIMIT 1000));
  END IF;
END $$;

-- Admission lowers the floors itself, once for each type.
CREATE OR REPLACE TRIGGER outbox_back AFTER UPDATE ON outbox FOR EACH ROW
  WHEN (NEW.status = 'pending' AND NEW.due_at = 0
    AND (OLD.status <> 'pending' OR OLD.due_at <> 0 OR (OLD.seq <> NEW.seq AND OLD.seq <> 0) OR OLD.id <> NEW.id OR OLD.effect_type <> NEW.effect_type))
  EXECUTE FUNCTION lower_floor();

-- Gives tickets the numbers after taken, unless they have one, lowers the floors to them, and puts them in line.
CREATE FUNCTION admit_numbered(taken bigint, tickets bigint[]) RETURNS void LANGUAGE plpgsql SET search_path FROM CURRENT AS $$
DECLARE ids bigint[]; numbers bigint[]; kind text; lowest bigint;
BEGIN
  SELECT array_agg(id ORDER BY id), array_agg(taken + n ORDER BY id) INTO ids, numbers
    FROM (SELECT id, min(n) AS n FROM unnest(tickets) WITH ORDINALITY AS t (id, n) GROUP BY id) AS once; -- one may have arrived twice
  FOR kind, lowest IN
    WITH numbered AS (UPDATE outbox SET seq = numbers[width_bucket(id, ids)] WHERE id = ANY (ids) AND seq = 0 RETURNING id, effect_type, due_at)
    SELECT effect_type, min(id) FROM numbered WHERE due_at = 0 GROUP BY effect_type
  LOOP
    UPDATE queue_floors SET floor = lowest WHERE effect_type = kind AND floor > lowest;
  END LOOP;
  IF EXISTS (SELECT FROM ordered_types) THEN
    PERFORM join_line(ticket) FROM unnest(tickets) AS ticket WHERE (SELECT seq FROM outbox WHERE id = ticket) > taken;
  END IF;
END $$;

CREATE OR REPLACE FUNCTION admit_or_park(number bigint, ticket bigint) RETURNS void LANGUAGE plpgsql SET search_path FROM CURRENT AS $$
BEGIN
  PERFORM admit_numbered(number - 1, ARRAY[ticket]);
EXCEPTION WHEN OTHERS THEN
  IF NOT is_row_fault(SQLSTATE) THEN
    RAISE;
  END IF;
  PERFORM park_unadmitted(ticket, number, SQLERRM);
  PERFORM try_line(ticket);
END $$;

-- Admits the first arrivals together, or after an error one by one, and has the order index read their orders again.
-- Its settings for the planner are for callers that lack those of comanda's sessions.
CREATE OR REPLACE FUNCTION admit_tickets(OUT admitted bigint) LANGUAGE plpgsql
  SET search_path FROM CURRENT SET lock_timeout = '1s' SET enable_seqscan = off SET jit = off AS $$
DECLARE taken bigint; tickets bigint[]; last_indexed bigint;
BEGIN
  PERFORM FROM writer WHERE id = 1 FOR UPDATE;
  SET LOCAL lock_timeout = '20ms';
  SET CONSTRAINTS ALL IMMEDIATE; -- an application's deferred check must fail with its row, and not at COMMIT
  SELECT value, (SELECT last_order FROM index_cursor WHERE id = 1) INTO taken, last_indexed FROM sequence;
  BEGIN
    -- The rows are locked inside the block. Locked outside and changed inside, each would need a multixact.
    tickets := number_arrivals(taken);
    PERFORM admit_numbered(taken, tickets);
  EXCEPTION WHEN OTHERS THEN
    IF NOT is_row_fault(SQLSTATE) THEN
      RAISE;
    END IF;
    tickets := number_arrivals(taken);
    PERFORM admit_or_park(taken + n, ticket) FROM unnest(tickets) WITH ORDINALITY AS a (ticket, n);
  END;
  admitted := cardinality(tickets);
  IF admitted = 0 THEN
    RETURN;
  END IF;
  IF last_indexed > 0 THEN
    INSERT INTO index_open (number, ticket_id, phase) SELECT rowid, 0, '' FROM unnest(tickets) AS ticket,
      LATERAL (SELECT rowid FROM orders WHERE order_id = (SELECT aggregate_id FROM outbox WHERE id = ticket) LIMIT 1) AS its
      WHERE rowid <= last_indexed ON CONFLICT DO NOTHING;
  END IF;
  INSERT INTO commits (id, seq) SELECT id + 1, taken + admitted FROM commits ORDER BY id DESC LIMIT 1;
END $$;

-- Each admitted arrival leaves a dead entry where the next search begins, until a vacuum.
ALTER TABLE arrivals SET (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 5000);
