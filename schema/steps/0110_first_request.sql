-- The lookup of a presumed send stores only the key. The first request may be added to that key while the send is still in doubt.
DROP TRIGGER outbox_wire_is_frozen;
CREATE TRIGGER outbox_wire_is_frozen BEFORE UPDATE OF wire_body, wire_key, wire_head, idempotency_key ON outbox
WHEN OLD.wire_key IS NOT NULL
  AND (
    NEW.idempotency_key IS NOT OLD.idempotency_key
    OR (
      NEW.wire_key IS NOT OLD.wire_key
      OR NEW.wire_body IS NOT OLD.wire_body
      OR NEW.wire_head IS NOT coalesce(OLD.wire_head, NEW.wire_head)
    )
      AND NOT EXISTS (SELECT 1 FROM retired_keys WHERE ticket_id = OLD.id AND wire_key = OLD.wire_key)
      AND (
        NEW.wire_head IS OLD.wire_head
        OR EXISTS (
          SELECT 1
          FROM attempts
          WHERE ticket_id = OLD.id
            AND kind = 'send'
            AND closed_seq = 0
            AND (outcome IS NULL OR outcome = 'unknown' OR outcome = 'pending' OR outcome = 'unclear')
            AND (claim_token <> 'epoch' OR OLD.wire_head IS NOT NULL OR OLD.wire_body IS NOT NULL OR NEW.wire_key IS NOT OLD.wire_key)
        )
          AND NOT (
            NEW.wire_key IS OLD.wire_key
            AND EXISTS (SELECT 1 FROM targets WHERE name = OLD.effect_type AND delivery = 'at-least-once')
          )
      )
  )
BEGIN
  SELECT RAISE(ABORT, 'what was sent once can not be changed');
END;
