-- A ticket may wait until a given time. The bounds, 1973 and 9999, refuse seconds and microseconds.
ALTER TABLE outbox ADD COLUMN not_before INTEGER NOT NULL DEFAULT 0
  CONSTRAINT outbox_not_before CHECK (not_before = 0 OR not_before BETWEEN 100000000000 AND 253402300799999);

-- While it waits, its due_at is that time. These are the other waits, which follow the clock and last a day at most.
-- The concatenation keeps their statements from outbox_pending.
CREATE INDEX outbox_backoff ON outbox (effect_type, due_at) WHERE due_at > 0 AND due_at <> not_before AND status || '' = 'pending';

CREATE TRIGGER outbox_rescheduled AFTER UPDATE OF not_before ON outbox
WHEN NEW.status = 'pending' AND NEW.not_before <> OLD.not_before AND NEW.due_at = OLD.due_at
BEGIN
  UPDATE outbox SET due_at = CASE WHEN not_before > created_at THEN not_before ELSE 0 END WHERE id = NEW.id;
END;

-- The same for another client's new ticket. The trigger's other statements are as they were.
DROP TRIGGER outbox_new;
CREATE TRIGGER outbox_new AFTER INSERT ON outbox
WHEN NEW.seq = 0 OR NEW.status NOT IN ('pending', 'processing') OR EXISTS (SELECT 1 FROM ticket_replaced)
BEGIN
  SELECT RAISE(ABORT, 'this order was sold at the till, so its money goes back at the till') WHERE NEW.effect_type IN ('issue_refund', 'part_refund')
    AND EXISTS (SELECT 1 FROM movements WHERE order_id = NEW.aggregate_id AND kind = 'payment' AND source = '(till)');
  UPDATE sequence SET value = value + 1 WHERE NEW.seq = 0;
  UPDATE outbox SET seq = (SELECT value FROM sequence), due_at = CASE WHEN not_before > created_at THEN not_before ELSE due_at END
    WHERE id = NEW.id AND seq = 0;
  UPDATE ticket_counts SET n = n - (SELECT count(*) FROM ticket_replaced AS r WHERE r.effect_type = ticket_counts.effect_type
    AND r.status = ticket_counts.status AND (r.id = NEW.id OR NOT EXISTS (SELECT 1 FROM outbox WHERE id = r.id)));
  DELETE FROM ticket_replaced;
  INSERT INTO ticket_counts (effect_type, status, n) SELECT NEW.effect_type, NEW.status, 1 WHERE NEW.status NOT IN ('pending', 'processing')
    ON CONFLICT (effect_type, status) DO UPDATE SET n = n + 1;
END;

DROP VIEW outbox_v;
CREATE VIEW outbox_v AS SELECT id, aggregate_id, effect_type, payload, idempotency_key, status, attempts,
  strftime('%Y-%m-%dT%H:%M:%fZ', created_at / 1000.0, 'unixepoch') AS created_at,
  strftime('%Y-%m-%dT%H:%M:%fZ', processed_at / 1000.0, 'unixepoch') AS processed_at,
  strftime('%Y-%m-%dT%H:%M:%fZ', claimed_at / 1000.0, 'unixepoch') AS claimed_at,
  due_at, claim_token, lease_holder, lease_ms, failures, crashes, detail, seq,
  strftime('%Y-%m-%dT%H:%M:%fZ', nullif(not_before, 0) / 1000.0, 'unixepoch') AS not_before FROM outbox;
