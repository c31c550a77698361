-- The lookup of a presumed send stores only the key. The first request may be added to that key while the send is still in doubt.
CREATE OR REPLACE FUNCTION wire_is_frozen() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  IF NEW.idempotency_key <> OLD.idempotency_key
    OR (NEW.wire_key, NEW.wire_body, NEW.wire_head) IS DISTINCT FROM (OLD.wire_key, OLD.wire_body, coalesce(OLD.wire_head, NEW.wire_head))
      AND NOT EXISTS (SELECT 1 FROM retired_keys WHERE ticket_id = OLD.id AND wire_key = OLD.wire_key)
      AND (
        NEW.wire_head IS NOT DISTINCT FROM OLD.wire_head
        OR EXISTS (SELECT 1 FROM attempts WHERE ticket_id = OLD.id AND kind = 'send' AND closed_seq = 0
            AND (outcome IS NULL OR outcome = 'unknown' OR outcome = 'pending' OR outcome = 'unclear')
            AND (claim_token <> 'epoch' OR OLD.wire_head IS NOT NULL OR OLD.wire_body IS NOT NULL OR NEW.wire_key IS DISTINCT FROM OLD.wire_key))
          AND NOT (
            NEW.wire_key IS NOT DISTINCT FROM OLD.wire_key
            AND EXISTS (SELECT 1 FROM targets WHERE name = OLD.effect_type AND delivery = 'at-least-once')
          )
      ) THEN
    RAISE 'what was sent once can not be changed';
  END IF;
  RETURN NEW;
END $$;

-- Replacing the function has reset these. A client's temporary table must not stand in for one of the schema.
DO $$ BEGIN
  EXECUTE format('ALTER FUNCTION wire_is_frozen SECURITY DEFINER SET search_path = %I, pg_temp', current_schema());
END $$;
