-- The step of a file explains the tables and the triggers.
CREATE TABLE pruned_keys (
  effect_key  text COLLATE "C" NOT NULL PRIMARY KEY,
  ticket_id   bigint NOT NULL,
  withdrawn   bigint NOT NULL
);

INSERT INTO pruned_keys (effect_key, ticket_id, withdrawn)
  SELECT p.effect_key, p.ticket_id, 0 FROM pruned_tickets AS p CROSS JOIN ledger AS l
  WHERE l.effect_key = p.effect_key AND l.effect_type NOT IN ('refund', 'part_refund', 'inventory', 'release', 'centre')
    AND NOT EXISTS (SELECT 1 FROM outbox WHERE idempotency_key = p.effect_key) ON CONFLICT DO NOTHING;

-- It reads outbox only for a pruned key, since that read would make SERIALIZABLE transactions fail each other.
CREATE FUNCTION skip_pruned_key() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS $$
BEGIN
  IF NOT EXISTS (SELECT FROM pruned_keys WHERE effect_key = NEW.idempotency_key) THEN
    RETURN NEW;
  END IF;
  IF EXISTS (SELECT FROM outbox WHERE idempotency_key = NEW.idempotency_key) THEN
    RETURN NEW;
  END IF;
  RETURN NULL;
END $$;
CREATE TRIGGER outbox_key_was_pruned BEFORE INSERT ON outbox FOR EACH ROW
  WHEN (NEW.effect_type <> 'inventory_sync' AND NEW.effect_type <> 'issue_refund') EXECUTE FUNCTION skip_pruned_key();

-- It runs with the owner's rights, so a client's temporary table must not stand in for one of the schema. A plan that a
-- session made while the table was empty must still use its key.
DO $$ BEGIN
  EXECUTE format('ALTER FUNCTION skip_pruned_key SET search_path = %I, pg_temp SET enable_seqscan = off', current_schema());
END $$;
REVOKE ALL ON FUNCTION skip_pruned_key FROM PUBLIC;

-- A client whose snapshot is older than the pruning gets past that trigger, and finds the unique key free. Its ticket is
-- deleted when it is admitted, which is under the write lock and before any claim.
CREATE FUNCTION drop_pruned_repeat() RETURNS trigger LANGUAGE plpgsql SET search_path FROM CURRENT AS $$
BEGIN
  IF EXISTS (SELECT FROM pruned_keys WHERE effect_key = NEW.idempotency_key AND ticket_id <> NEW.id) THEN
    DELETE FROM outbox WHERE id = NEW.id AND NOT EXISTS (SELECT FROM attempts WHERE ticket_id = NEW.id);
  END IF;
  RETURN NULL;
END $$;
CREATE TRIGGER outbox_repeats_pruned AFTER UPDATE OF seq ON outbox FOR EACH ROW
  WHEN (OLD.seq = 0 AND NEW.seq <> 0 AND NEW.effect_type <> 'inventory_sync' AND NEW.effect_type <> 'issue_refund') EXECUTE FUNCTION drop_pruned_repeat();

CREATE TABLE effect_retention (
  effect_type  text COLLATE "C" NOT NULL PRIMARY KEY,
  keep_ms      bigint NOT NULL CONSTRAINT effect_retention_keep CHECK (keep_ms >= 0),
  looked_up    bigint NOT NULL
);

CREATE FUNCTION goes_with_its_ticket() RETURNS trigger LANGUAGE plpgsql SET search_path FROM CURRENT AS $$
BEGIN
  IF OLD.act <> 'ticket' OR EXISTS (SELECT FROM outbox WHERE id = substring(OLD.subject FROM '^ticket (-?\d+)$')::bigint) THEN
    RAISE 'operator_log is append-only';
  END IF;
  RETURN OLD;
END $$;
CREATE OR REPLACE TRIGGER operator_log_no_delete BEFORE DELETE ON operator_log FOR EACH ROW EXECUTE FUNCTION goes_with_its_ticket();
