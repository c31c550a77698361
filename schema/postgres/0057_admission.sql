-- A ticket that can't be admitted goes to review, and stops no other.

-- Whether an error may be the fault of one row. These classes would meet any row: the connection, the transaction, a
-- deadlock, rights and missing objects, disk and memory, a lock, a cancellation, the system, and damage.
CREATE FUNCTION is_row_fault(state text) RETURNS boolean IMMUTABLE
  RETURN left(state, 2) NOT IN ('08', '25', '28', '3D', '3F', '40', '42', '53', '55', '57', '58', 'F0', 'XX');

-- Is join_line, and returns the error that is the ticket's own, or ''.
CREATE FUNCTION try_line(ticket bigint) RETURNS text LANGUAGE plpgsql SET search_path FROM CURRENT AS $$
BEGIN
  PERFORM join_line(ticket);
  RETURN '';
EXCEPTION WHEN OTHERS THEN
  IF NOT is_row_fault(SQLSTATE) THEN
    RAISE;
  END IF;
  RETURN SQLERRM;
END $$;

-- Sends a pending ticket to review with the sequence number taken, which is also its own if it has none yet.
-- If its row refuses that too, it is left to the claims, which know how to pass such a row.
CREATE FUNCTION park_unadmitted(ticket bigint, taken bigint, error text) RETURNS void LANGUAGE plpgsql SET search_path FROM CURRENT AS $$
BEGIN
  error := left(error, 300);
  UPDATE outbox SET status = 'review', seq = CASE seq WHEN 0 THEN taken ELSE seq END, ended_seq = taken,
    detail = 'the database refused to put this ticket in the queue; discard it, or retry it to have it go out, perhaps out of turn: ' || error,
    cause = 'not_admitted', cause_args = '{"error":' || to_json(error)::text || '}'
    WHERE id = ticket AND status || '' = 'pending';
EXCEPTION WHEN OTHERS THEN
  IF NOT is_row_fault(SQLSTATE) THEN
    RAISE;
  END IF;
  UPDATE queue_floors SET floor = ticket WHERE effect_type = (SELECT effect_type FROM outbox WHERE id = ticket) AND floor > ticket;
END $$;

-- Gives the first arrivals the numbers after taken. A row that another client holds is left for the next call, with the
-- later ones of its aggregate.
CREATE FUNCTION number_arrivals(taken bigint, OUT numbered_rows bigint) LANGUAGE plpgsql SET search_path FROM CURRENT AS $$
BEGIN
  UPDATE arrivals SET seq = taken + n FROM (
    SELECT place, row_number() OVER (ORDER BY place) AS n FROM (
      SELECT place, bool_and(t.id IS NULL OR EXISTS (SELECT FROM outbox WHERE id = t.id FOR NO KEY UPDATE SKIP LOCKED))
        OVER (PARTITION BY t.aggregate_id ORDER BY place) AS free
      FROM (SELECT place, ticket_id FROM arrivals WHERE seq = 0 ORDER BY place LIMIT 500) AS first LEFT JOIN outbox AS t ON t.id = ticket_id
    ) AS tried WHERE free
  ) AS numbered WHERE seq = 0 AND arrivals.place = numbered.place;
  GET DIAGNOSTICS numbered_rows = ROW_COUNT;
END $$;

-- Gives the tickets of the arrivals with the numbers from low to high those numbers, and puts them in line. The trigger
-- outbox_back lowers the floors.
CREATE FUNCTION admit_numbered(low bigint, high bigint) RETURNS void LANGUAGE plpgsql SET search_path FROM CURRENT AS $$
BEGIN
  UPDATE outbox SET seq = a.seq FROM (SELECT seq, ticket_id FROM arrivals WHERE seq BETWEEN low AND high LIMIT 500) AS a WHERE id = ticket_id AND outbox.seq = 0;
  PERFORM join_line(ticket_id) FROM (SELECT ticket_id FROM arrivals
    WHERE seq BETWEEN low AND high AND (SELECT seq FROM outbox WHERE id = ticket_id) >= low ORDER BY seq, place) AS a
    WHERE EXISTS (SELECT FROM ordered_types);
END $$;

-- Is admit_numbered for one arrival, and parks its ticket if that fails. The ticket still takes its place in line if it
-- can, so that the later ones of its aggregate wait for it.
CREATE FUNCTION admit_or_park(number bigint, ticket bigint) RETURNS void LANGUAGE plpgsql SET search_path FROM CURRENT AS $$
BEGIN
  PERFORM admit_numbered(number, number);
EXCEPTION WHEN OTHERS THEN
  IF NOT is_row_fault(SQLSTATE) THEN
    RAISE;
  END IF;
  PERFORM park_unadmitted(ticket, number, SQLERRM);
  PERFORM try_line(ticket);
END $$;

-- Admits the first arrivals together, or after an error one by one, and has the order index read their orders again.
CREATE OR REPLACE FUNCTION admit_tickets(OUT admitted bigint) LANGUAGE plpgsql SET search_path FROM CURRENT SET lock_timeout = '1s' AS $$
DECLARE taken bigint;
BEGIN
  PERFORM FROM writer WHERE id = 1 FOR UPDATE;
  SET LOCAL lock_timeout = '20ms';
  SET CONSTRAINTS ALL IMMEDIATE; -- an application's deferred check must fail with its row, and not at COMMIT
  SELECT value INTO taken FROM sequence;
  BEGIN
    -- The rows are locked inside the block. Locked outside and changed inside, each would need a multixact.
    admitted := number_arrivals(taken);
    PERFORM admit_numbered(taken + 1, taken + admitted);
  EXCEPTION WHEN OTHERS THEN
    IF NOT is_row_fault(SQLSTATE) THEN
      RAISE;
    END IF;
    admitted := number_arrivals(taken);
    PERFORM admit_or_park(seq, ticket_id) FROM (SELECT seq, ticket_id FROM arrivals WHERE seq > taken ORDER BY seq, place) AS a;
  END;
  IF admitted = 0 THEN
    RETURN;
  END IF;
  INSERT INTO index_open (number, ticket_id, phase) SELECT rowid, 0, '' FROM arrivals AS a,
    LATERAL (SELECT rowid FROM orders WHERE order_id = (SELECT aggregate_id FROM outbox WHERE id = a.ticket_id) LIMIT 1) AS its
    WHERE a.seq > taken AND rowid <= (SELECT last_order FROM index_cursor WHERE id = 1) ON CONFLICT DO NOTHING;
  INSERT INTO commits (id, seq) SELECT id + 1, taken + admitted FROM commits ORDER BY id DESC LIMIT 1;
  DELETE FROM arrivals WHERE seq BETWEEN 1 AND taken - 100000;
END $$;

-- A ticket of comanda's own stands behind those that other clients have committed, admitted or not. One of those that the
-- line refuses is left to its admission.
CREATE OR REPLACE FUNCTION line_up() RETURNS trigger LANGUAGE plpgsql SET search_path FROM CURRENT AS $$
BEGIN
  IF EXISTS (SELECT FROM ordered_types WHERE effect_type = NEW.effect_type) THEN
    PERFORM try_line(ticket_id) FROM (SELECT ticket_id FROM arrivals
      WHERE seq = 0 AND (SELECT aggregate_id FROM outbox WHERE id = ticket_id AND seq = 0) = NEW.aggregate_id ORDER BY place) AS earlier;
    PERFORM join_line(NEW.id);
  END IF;
  RETURN NULL;
END $$;
