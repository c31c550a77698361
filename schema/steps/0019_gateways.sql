-- Whole letters, and a gateway's later word on a refund.

-- The method, address and headers of the frozen letter, as JSON, without credentials. A letter is frozen for one address:
-- it gives way to another only with its head, and never while a send of it is in doubt.
ALTER TABLE outbox ADD COLUMN wire_head TEXT;
DROP TRIGGER outbox_wire_is_frozen;
CREATE TRIGGER outbox_wire_is_frozen BEFORE UPDATE OF wire_body, wire_key, wire_head, idempotency_key ON outbox
WHEN OLD.wire_key IS NOT NULL AND (NEW.idempotency_key IS NOT OLD.idempotency_key
  OR (NEW.wire_key IS NOT OLD.wire_key OR NEW.wire_body IS NOT OLD.wire_body OR NEW.wire_head IS NOT coalesce(OLD.wire_head, NEW.wire_head))
    AND NOT EXISTS (SELECT 1 FROM retired_keys WHERE ticket_id = OLD.id AND wire_key = OLD.wire_key)
    AND (NEW.wire_head IS OLD.wire_head OR EXISTS (SELECT 1 FROM attempts WHERE ticket_id = OLD.id AND kind = 'send' AND closed_seq = 0
      AND (outcome IS NULL OR outcome = 'unknown' OR outcome = 'pending' OR outcome = 'unclear'))))
BEGIN SELECT RAISE(ABORT, 'what was sent once can not be changed'); END;

-- 1: the target says that the effect was made before, by us or by another. Only a look-up or a person can tell.
ALTER TABLE attempts ADD COLUMN made_before INTEGER NOT NULL DEFAULT 0;

-- What gateways' webhooks have said of refunds, by our key or by their own id. A row may come before its refund is known.
CREATE TABLE refund_news (
  wire_key     TEXT    NOT NULL,
  receipt      TEXT    NOT NULL,
  outcome      TEXT    NOT NULL, -- 'done', 'pending' or 'failed'
  payment_id   TEXT    NOT NULL,
  says         TEXT    NOT NULL,
  received_at  INTEGER NOT NULL,
  PRIMARY KEY (wire_key, receipt, outcome, payment_id)
) STRICT, WITHOUT ROWID;
CREATE INDEX refund_news_receipt ON refund_news (receipt);
CREATE INDEX outbox_refund_key ON outbox (wire_key) WHERE wire_key IS NOT NULL AND effect_type = 'issue_refund';
CREATE INDEX attempts_receipt ON attempts (receipt) WHERE receipt <> '';
