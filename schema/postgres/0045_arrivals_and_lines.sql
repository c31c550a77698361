-- Another client's INSERT takes no lock of comanda's. Its ticket has no sequence number until admit_tickets gives it one.

DROP TRIGGER outbox_by_hand ON outbox;
DROP TRIGGER outbox_below ON outbox;

-- Those tickets in the order of their commits, with seq = 0 until they are admitted. A row then stays for 100,000
-- sequence numbers, since a follower can't find a late ticket by its id.
CREATE TABLE arrivals (
  seq        bigint NOT NULL DEFAULT 0,
  place      bigint GENERATED ALWAYS AS IDENTITY,
  ticket_id  bigint NOT NULL,
  PRIMARY KEY (seq, place)
);

-- It runs at COMMIT, and reads nothing, so it is safe at every isolation level.
CREATE FUNCTION note_arrival() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS $$
BEGIN INSERT INTO arrivals (ticket_id) VALUES (NEW.id); RETURN NULL; END $$;
CREATE CONSTRAINT TRIGGER outbox_arrives AFTER INSERT ON outbox INITIALLY DEFERRED FOR EACH ROW WHEN (NEW.seq = 0) EXECUTE FUNCTION note_arrival();
-- A ticket that is brought forward arrives again and keeps its number, so that a commit wakes the relays.
CREATE CONSTRAINT TRIGGER outbox_comes_sooner AFTER UPDATE OF not_before ON outbox INITIALLY DEFERRED FOR EACH ROW
  WHEN (NEW.not_before < OLD.not_before) EXECUTE FUNCTION note_arrival();

-- Numbers the first arrivals, puts them in line, and has the order index read their orders again. The trigger outbox_back
-- lowers the floors. A row that another client holds is left for the next call, with the later ones of its aggregate.
CREATE FUNCTION admit_tickets(OUT admitted bigint) LANGUAGE plpgsql SET search_path FROM CURRENT SET lock_timeout = '1s' AS $$
DECLARE taken bigint;
BEGIN
  PERFORM FROM writer WHERE id = 1 FOR UPDATE;
  SET LOCAL lock_timeout = '20ms';
  SELECT value INTO taken FROM sequence;
  UPDATE arrivals SET seq = taken + n FROM (
    SELECT place, row_number() OVER (ORDER BY place) AS n FROM (
      SELECT place, bool_and(t.id IS NULL OR EXISTS (SELECT FROM outbox WHERE id = t.id FOR NO KEY UPDATE SKIP LOCKED))
        OVER (PARTITION BY t.aggregate_id ORDER BY place) AS free
      FROM (SELECT place, ticket_id FROM arrivals WHERE seq = 0 ORDER BY place LIMIT 500) AS first LEFT JOIN outbox AS t ON t.id = ticket_id
    ) AS tried WHERE free
  ) AS numbered WHERE seq = 0 AND arrivals.place = numbered.place;
  GET DIAGNOSTICS admitted = ROW_COUNT;
  IF admitted = 0 THEN
    RETURN;
  END IF;
  UPDATE outbox SET seq = a.seq FROM (SELECT seq, ticket_id FROM arrivals WHERE seq > taken LIMIT 500) AS a WHERE id = ticket_id AND outbox.seq = 0;
  PERFORM join_line(ticket_id) FROM (SELECT ticket_id FROM arrivals WHERE seq > taken AND (SELECT seq FROM outbox WHERE id = ticket_id) > taken ORDER BY seq, place) AS a
    WHERE EXISTS (SELECT FROM ordered_types);
  INSERT INTO index_open (number, ticket_id, phase) SELECT rowid, 0, '' FROM arrivals AS a,
    LATERAL (SELECT rowid FROM orders WHERE order_id = (SELECT aggregate_id FROM outbox WHERE id = a.ticket_id) LIMIT 1) AS its
    WHERE a.seq > taken AND rowid <= (SELECT last_order FROM index_cursor WHERE id = 1) ON CONFLICT DO NOTHING;
  INSERT INTO commits (id, seq) SELECT id + 1, taken + admitted FROM commits ORDER BY id DESC LIMIT 1;
  DELETE FROM arrivals WHERE seq BETWEEN 1 AND taken - 100000;
END $$;

-- The trigger of a database that `comanda move` has closed.
CREATE FUNCTION closed_by_move() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN RAISE 'comanda move has closed this database: see the table move_progress'; END $$;

-- Tickets in turn. The step of a file explains the tables and the triggers.

CREATE TABLE ordered_types (effect_type text COLLATE "C" NOT NULL PRIMARY KEY);

CREATE TABLE lines (
  aggregate_id  text COLLATE "C" NOT NULL,
  place         bigint NOT NULL,
  ticket_id     bigint NOT NULL UNIQUE,
  PRIMARY KEY (aggregate_id, place)
);

ALTER TABLE turns DROP CONSTRAINT turns_ticket_id_fkey, DROP CONSTRAINT turns_after_id_fkey, DROP CONSTRAINT turns_follow_the_ids,
  ADD CONSTRAINT turns_of_two CHECK (after_id <> ticket_id);
DELETE FROM turns WHERE EXISTS (SELECT FROM outbox WHERE id IN (ticket_id, after_id) AND status IN ('done', 'discarded'));
UPDATE outbox SET due_at = 4611686018427387904 WHERE id IN (SELECT ticket_id FROM turns);

CREATE INDEX outbox_backoff ON outbox (effect_type, due_at)
  WHERE due_at > 0 AND due_at <> not_before AND due_at <> 4611686018427387904 AND status || '' = 'pending';

CREATE FUNCTION follow_turns() RETURNS trigger LANGUAGE plpgsql SET search_path FROM CURRENT AS $$
BEGIN
  IF TG_OP = 'INSERT' THEN
    UPDATE outbox SET due_at = 4611686018427387904, detail = CASE status WHEN 'pending' THEN 'it goes out after ticket ' || NEW.after_id ELSE detail END
      WHERE id = NEW.ticket_id;
  ELSIF NOT EXISTS (SELECT FROM turns WHERE ticket_id = OLD.ticket_id) THEN
    UPDATE outbox SET due_at = CASE WHEN not_before > created_at THEN not_before ELSE 0 END,
      detail = CASE WHEN detail LIKE 'it goes out after ticket %' THEN '' ELSE detail END WHERE id = OLD.ticket_id;
  END IF;
  RETURN NULL;
END $$;
CREATE TRIGGER turns_followed AFTER INSERT OR DELETE ON turns FOR EACH ROW EXECUTE FUNCTION follow_turns();

CREATE FUNCTION stay_held() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS $$
BEGIN
  IF EXISTS (SELECT FROM turns WHERE ticket_id = OLD.id) THEN
    NEW.due_at := OLD.due_at;
  END IF;
  RETURN NEW;
END $$;
-- Triggers run in the order of their names, so this one follows outbox_rescheduled.
CREATE TRIGGER outbox_stays_held BEFORE UPDATE OF due_at, not_before ON outbox FOR EACH ROW WHEN (OLD.due_at = 4611686018427387904) EXECUTE FUNCTION stay_held();

-- Puts an unfinished ticket of an ordered type at the end of its aggregate's line, unless it stands there.
CREATE FUNCTION join_line(ticket bigint) RETURNS void LANGUAGE plpgsql SET search_path FROM CURRENT AS $$
DECLARE its text; tail lines;
BEGIN
  SELECT aggregate_id INTO its FROM outbox WHERE id = ticket AND status <> 'done' AND status <> 'discarded'
    AND EXISTS (SELECT FROM ordered_types WHERE effect_type = outbox.effect_type) AND NOT EXISTS (SELECT FROM lines WHERE ticket_id = ticket);
  IF FOUND THEN
    SELECT * INTO tail FROM lines WHERE aggregate_id = its ORDER BY place DESC LIMIT 1;
    INSERT INTO turns (ticket_id, after_id) SELECT ticket, tail.ticket_id WHERE tail.ticket_id IS NOT NULL;
    INSERT INTO lines (aggregate_id, place, ticket_id) VALUES (its, coalesce(tail.place, 0) + 1, ticket);
  END IF;
END $$;

-- A ticket of comanda's own stands behind those that other clients have committed, admitted or not.
CREATE FUNCTION line_up() RETURNS trigger LANGUAGE plpgsql SET search_path FROM CURRENT AS $$
BEGIN
  IF EXISTS (SELECT FROM ordered_types WHERE effect_type = NEW.effect_type) THEN
    PERFORM join_line(ticket_id) FROM (SELECT ticket_id FROM arrivals
      WHERE seq = 0 AND (SELECT aggregate_id FROM outbox WHERE id = ticket_id AND seq = 0) = NEW.aggregate_id ORDER BY place) AS earlier;
    PERFORM join_line(NEW.id);
  END IF;
  RETURN NULL;
END $$;
CREATE TRIGGER outbox_lines_up AFTER INSERT ON outbox FOR EACH ROW
  WHEN (NEW.seq <> 0 AND NEW.effect_type <> 'inventory_sync' AND NEW.effect_type <> 'issue_refund') EXECUTE FUNCTION line_up();

CREATE FUNCTION give_way() RETURNS trigger LANGUAGE plpgsql SET search_path FROM CURRENT AS $$
BEGIN
  DELETE FROM lines WHERE ticket_id = OLD.id;
  IF FOUND THEN
    INSERT INTO turns (ticket_id, after_id) SELECT later.ticket_id, earlier.after_id FROM turns AS later, turns AS earlier
      WHERE later.after_id = OLD.id AND earlier.ticket_id = OLD.id ON CONFLICT DO NOTHING;
  END IF;
  DELETE FROM turns WHERE after_id = OLD.id OR ticket_id = OLD.id;
  RETURN NULL;
END $$;
CREATE TRIGGER outbox_gives_way AFTER UPDATE OF status ON outbox FOR EACH ROW
  WHEN (NEW.effect_type <> 'inventory_sync' AND NEW.effect_type <> 'issue_refund' AND NEW.status IN ('done', 'discarded')) EXECUTE FUNCTION give_way();
CREATE TRIGGER outbox_gone_gives_way AFTER DELETE ON outbox FOR EACH ROW WHEN (OLD.status <> 'done') EXECUTE FUNCTION give_way();

-- These run with the owner's rights, so a client's temporary table must not stand in for one of the schema.
DO $$ BEGIN
  EXECUTE format('ALTER FUNCTION note_arrival SET search_path = %1$I, pg_temp; ALTER FUNCTION stay_held SET search_path = %1$I, pg_temp;
    ALTER FUNCTION no_till_refund SET search_path = %1$I, pg_temp', current_schema());
END $$;
REVOKE ALL ON FUNCTION note_arrival, stay_held, no_till_refund FROM PUBLIC;
