-- Tickets in turn. A file needs no arrivals: every client writes under its one lock, so ids follow the commits.

-- The effects whose tickets go out in the order of their commits, within each aggregate.
CREATE TABLE ordered_types (effect_type TEXT NOT NULL PRIMARY KEY) STRICT, WITHOUT ROWID;

-- The unfinished tickets of those effects. Each comes after the one before it.
CREATE TABLE lines (
  aggregate_id  TEXT    NOT NULL,
  place         INTEGER NOT NULL,
  ticket_id     INTEGER NOT NULL UNIQUE,
  PRIMARY KEY (aggregate_id, place)
) STRICT, WITHOUT ROWID;

-- A row stands only while both tickets are unfinished, and holds ticket_id back. A ticket from PostgreSQL may come after
-- one with a higher id.
ALTER TABLE turns RENAME TO turns_before;
CREATE TABLE turns (
  ticket_id  INTEGER NOT NULL,
  after_id   INTEGER NOT NULL,
  PRIMARY KEY (ticket_id, after_id),
  CONSTRAINT turns_of_two CHECK (after_id <> ticket_id)
) STRICT, WITHOUT ROWID;

-- A ticket that is held back has the due time 2^62. So it lies at the end of outbox_pending, where no claim reads.
CREATE TRIGGER turns_hold AFTER INSERT ON turns
BEGIN
  UPDATE outbox SET due_at = 4611686018427387904, detail = CASE status WHEN 'pending' THEN 'it goes out after ticket ' || NEW.after_id ELSE detail END
    WHERE id = NEW.ticket_id;
END;
CREATE TRIGGER turns_release AFTER DELETE ON turns WHEN NOT EXISTS (SELECT 1 FROM turns WHERE ticket_id = OLD.ticket_id)
BEGIN
  UPDATE outbox SET due_at = CASE WHEN not_before > created_at THEN not_before ELSE 0 END,
    detail = CASE WHEN detail LIKE 'it goes out after ticket %' THEN '' ELSE detail END WHERE id = OLD.ticket_id;
END;
CREATE TRIGGER outbox_stays_held AFTER UPDATE OF due_at ON outbox
WHEN OLD.due_at = 4611686018427387904 AND NEW.due_at <> OLD.due_at AND EXISTS (SELECT 1 FROM turns WHERE ticket_id = OLD.id)
BEGIN
  UPDATE outbox SET due_at = OLD.due_at WHERE id = OLD.id;
END;

INSERT INTO turns SELECT * FROM turns_before
  WHERE (SELECT count(*) FROM outbox WHERE id IN (ticket_id, after_id) AND status <> 'done' AND status <> 'discarded') = 2;
DROP TABLE turns_before;
CREATE INDEX turns_after ON turns (after_id);

-- The waits that follow the clock and last a day at most. The concatenation keeps their statements from outbox_pending.
CREATE INDEX outbox_backoff ON outbox (effect_type, due_at)
  WHERE due_at > 0 AND due_at <> not_before AND due_at <> 4611686018427387904 AND status || '' = 'pending';

CREATE TRIGGER lines_join AFTER INSERT ON lines
BEGIN
  INSERT INTO turns (ticket_id, after_id) SELECT NEW.ticket_id, ticket_id FROM lines WHERE aggregate_id = NEW.aggregate_id AND place = NEW.place - 1;
END;
-- A ticket that is discarded amid its line hands its wait on to the next.
CREATE TRIGGER lines_leave AFTER DELETE ON lines
BEGIN
  INSERT INTO turns (ticket_id, after_id) SELECT later.ticket_id, earlier.after_id FROM turns AS later, turns AS earlier
    WHERE later.after_id = OLD.ticket_id AND earlier.ticket_id = OLD.ticket_id ON CONFLICT DO NOTHING;
END;

CREATE TRIGGER outbox_gone_gives_way AFTER DELETE ON outbox WHEN OLD.status <> 'done'
BEGIN
  DELETE FROM lines WHERE ticket_id = OLD.id;
  DELETE FROM turns WHERE after_id = OLD.id OR ticket_id = OLD.id;
END;

-- A REPLACE runs no trigger for the row that it deletes, so an unfinished ticket with a turn is noted too.
DROP TRIGGER outbox_meets;
CREATE TRIGGER outbox_meets BEFORE INSERT ON outbox
WHEN EXISTS (SELECT 1 FROM outbox WHERE idempotency_key = NEW.idempotency_key) OR EXISTS (SELECT 1 FROM outbox WHERE id = NEW.id)
BEGIN
  DELETE FROM ticket_replaced;
  INSERT INTO ticket_replaced (id, effect_type, status) SELECT id, effect_type, status FROM outbox
    WHERE (idempotency_key = NEW.idempotency_key OR id = NEW.id) AND (status NOT IN ('pending', 'processing')
      OR EXISTS (SELECT 1 FROM lines WHERE ticket_id = outbox.id) OR EXISTS (SELECT 1 FROM turns WHERE after_id = outbox.id));
END;

-- A further trigger would cost every ticket its question, so these two get the work of not_before, lines and turns.
DROP TRIGGER outbox_new;
CREATE TRIGGER outbox_new AFTER INSERT ON outbox
WHEN NEW.seq = 0 OR NEW.status NOT IN ('pending', 'processing') OR EXISTS (SELECT 1 FROM ticket_replaced)
  OR NEW.effect_type <> 'inventory_sync' AND NEW.effect_type <> 'issue_refund' AND EXISTS (SELECT 1 FROM ordered_types WHERE effect_type = NEW.effect_type)
BEGIN
  SELECT RAISE(ABORT, 'this order was sold at the till, so its money goes back at the till') WHERE NEW.effect_type IN ('issue_refund', 'part_refund')
    AND EXISTS (SELECT 1 FROM movements WHERE order_id = NEW.aggregate_id AND kind = 'payment' AND source = '(till)');
  UPDATE sequence SET value = value + 1 WHERE NEW.seq = 0;
  UPDATE outbox SET seq = (SELECT value FROM sequence), due_at = CASE WHEN not_before > created_at THEN not_before ELSE due_at END
    WHERE id = NEW.id AND seq = 0;
  DELETE FROM ticket_replaced WHERE id <> NEW.id AND EXISTS (SELECT 1 FROM outbox WHERE id = ticket_replaced.id);
  UPDATE ticket_counts SET n = n - (SELECT count(*) FROM ticket_replaced AS r WHERE r.effect_type = ticket_counts.effect_type AND r.status = ticket_counts.status);
  DELETE FROM lines WHERE ticket_id IN (SELECT id FROM ticket_replaced);
  DELETE FROM turns WHERE after_id IN (SELECT id FROM ticket_replaced);
  DELETE FROM turns WHERE ticket_id IN (SELECT id FROM ticket_replaced);
  DELETE FROM ticket_replaced;
  INSERT INTO ticket_counts (effect_type, status, n) SELECT NEW.effect_type, NEW.status, 1 WHERE NEW.status NOT IN ('pending', 'processing')
    ON CONFLICT (effect_type, status) DO UPDATE SET n = n + 1;
  INSERT INTO lines (aggregate_id, place, ticket_id)
    SELECT NEW.aggregate_id, (SELECT coalesce(max(place), 0) + 1 FROM lines WHERE aggregate_id = NEW.aggregate_id), NEW.id
    FROM ordered_types WHERE effect_type = NEW.effect_type AND NEW.status <> 'done' AND NEW.status <> 'discarded';
END;

DROP TRIGGER outbox_counts_move;
CREATE TRIGGER outbox_counts_move AFTER UPDATE OF id, status, effect_type ON outbox
WHEN (OLD.status <> NEW.status OR OLD.effect_type <> NEW.effect_type OR OLD.id <> NEW.id)
  AND (OLD.status NOT IN ('pending', 'processing') OR OLD.claimed_seq = NEW.claimed_seq AND OLD.ended_seq = NEW.ended_seq
    OR NEW.status NOT IN ('pending', 'processing') AND (NEW.status <> 'done' OR OLD.ended_seq = NEW.ended_seq
      OR NEW.effect_type <> 'inventory_sync' AND NEW.effect_type <> 'issue_refund'))
BEGIN
  INSERT INTO ticket_counts (effect_type, status, n) SELECT NEW.effect_type, NEW.status, 1
    WHERE NEW.status NOT IN ('pending', 'processing') AND (NEW.status <> 'done' OR OLD.ended_seq = NEW.ended_seq)
    ON CONFLICT (effect_type, status) DO UPDATE SET n = n + 1;
  UPDATE sequence SET value = value + 1
    WHERE OLD.status NOT IN ('pending', 'processing') OR OLD.claimed_seq = NEW.claimed_seq AND OLD.ended_seq = NEW.ended_seq;
  UPDATE ticket_counts SET n = n - 1 WHERE effect_type = OLD.effect_type AND status = OLD.status;
  DELETE FROM ticket_replaced WHERE id = OLD.id;
  DELETE FROM lines WHERE ticket_id = OLD.id AND NEW.status IN ('done', 'discarded');
  DELETE FROM turns WHERE (after_id = OLD.id OR ticket_id = OLD.id) AND NEW.status IN ('done', 'discarded');
END;
