-- A ticket may wait until a given time. The bounds, 1973 and 9999, refuse seconds and microseconds.
ALTER TABLE outbox ADD COLUMN not_before INTEGER NOT NULL DEFAULT 0
  CONSTRAINT outbox_not_before CHECK (not_before = 0 OR not_before BETWEEN 100000000000 AND 253402300799999);

-- While it waits, its due_at is that time.
CREATE TRIGGER outbox_rescheduled AFTER UPDATE OF not_before ON outbox
WHEN NEW.status = 'pending' AND NEW.not_before <> OLD.not_before AND NEW.due_at = OLD.due_at
BEGIN
  UPDATE outbox SET due_at = CASE WHEN not_before > created_at THEN not_before ELSE 0 END WHERE id = NEW.id;
END;

DROP VIEW outbox_v;
CREATE VIEW outbox_v AS SELECT id, aggregate_id, effect_type, payload, idempotency_key, status, attempts,
  strftime('%Y-%m-%dT%H:%M:%fZ', created_at / 1000.0, 'unixepoch') AS created_at,
  strftime('%Y-%m-%dT%H:%M:%fZ', processed_at / 1000.0, 'unixepoch') AS processed_at,
  strftime('%Y-%m-%dT%H:%M:%fZ', claimed_at / 1000.0, 'unixepoch') AS claimed_at,
  due_at, claim_token, lease_holder, lease_ms, failures, crashes, detail, seq,
  strftime('%Y-%m-%dT%H:%M:%fZ', nullif(not_before, 0) / 1000.0, 'unixepoch') AS not_before FROM outbox;
