-- A ticket may wait until a given time. Its triggers read no table and take no lock.

ALTER TABLE outbox ADD COLUMN not_before bigint NOT NULL DEFAULT 0
  CONSTRAINT outbox_not_before CHECK (not_before = 0 OR not_before BETWEEN 100000000000 AND 253402300799999);

-- A ticket that has waited gets the due time 1 for "at once", since 0 would need the write lock for its floor.
CREATE FUNCTION due_at_its_time() RETURNS trigger LANGUAGE plpgsql SET search_path FROM CURRENT AS $$
BEGIN NEW.due_at := CASE WHEN NEW.not_before > NEW.created_at THEN NEW.not_before ELSE least(NEW.due_at, 1) END; RETURN NEW; END $$;
CREATE TRIGGER outbox_scheduled BEFORE INSERT ON outbox FOR EACH ROW WHEN (NEW.not_before > NEW.created_at) EXECUTE FUNCTION due_at_its_time();
CREATE TRIGGER outbox_rescheduled BEFORE UPDATE OF not_before ON outbox FOR EACH ROW
  WHEN (NEW.status = 'pending' AND NEW.not_before <> OLD.not_before AND NEW.due_at = OLD.due_at) EXECUTE FUNCTION due_at_its_time();

CREATE OR REPLACE VIEW outbox_v AS SELECT id, aggregate_id, effect_type, payload, idempotency_key, status, attempts,
  iso_time(created_at) AS created_at,
  iso_time(processed_at) AS processed_at,
  iso_time(claimed_at) AS claimed_at,
  due_at, claim_token, lease_holder, lease_ms, failures, crashes, detail, seq,
  iso_time(nullif(not_before, 0)) AS not_before FROM outbox;
