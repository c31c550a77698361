-- The keys of an application's tickets that pruning has taken requests from, or has deleted. They stay for ever. A key
-- that is in the ledger too was done, and any other was discarded.
CREATE TABLE pruned_keys (
  effect_key  TEXT    NOT NULL PRIMARY KEY,
  ticket_id   INTEGER NOT NULL,
  withdrawn   INTEGER NOT NULL -- 1: comanda discarded a rule's ticket, so the rule may make another under the next key
) STRICT, WITHOUT ROWID;

-- Those that went with their orders before this step.
INSERT INTO pruned_keys (effect_key, ticket_id, withdrawn)
  SELECT p.effect_key, p.ticket_id, 0 FROM pruned_tickets AS p CROSS JOIN ledger AS l
  WHERE l.effect_key = p.effect_key AND l.effect_type NOT IN ('refund', 'part_refund', 'inventory', 'release', 'centre')
    AND NOT EXISTS (SELECT 1 FROM outbox WHERE idempotency_key = p.effect_key) ON CONFLICT DO NOTHING;

-- A repeat of a deleted ticket adds no row, whoever inserts it. A trigger can't see whether the INSERT has ON CONFLICT, so
-- it raises no error.
CREATE TRIGGER outbox_key_was_pruned BEFORE INSERT ON outbox
WHEN NEW.effect_type <> 'inventory_sync' AND NEW.effect_type <> 'issue_refund'
  AND EXISTS (SELECT 1 FROM pruned_keys WHERE effect_key = NEW.idempotency_key)
  AND NOT EXISTS (SELECT 1 FROM outbox WHERE idempotency_key = NEW.idempotency_key)
BEGIN SELECT RAISE(IGNORE); END;

-- What pruning must know of an effect's settings, as the last process that has the effect gave them at its start.
CREATE TABLE effect_retention (
  effect_type  TEXT    NOT NULL PRIMARY KEY,
  keep_ms      INTEGER NOT NULL CONSTRAINT effect_retention_keep CHECK (keep_ms >= 0), -- 0: the days in retention apply
  looked_up    INTEGER NOT NULL -- 1: its look-ups are tested with its last success
) STRICT, WITHOUT ROWID;

-- The API logs each ticket that it adds. That line goes once its ticket has gone, or the log would grow with the tickets.
DROP TRIGGER operator_log_no_delete;
CREATE TRIGGER operator_log_no_delete BEFORE DELETE ON operator_log
WHEN OLD.act <> 'ticket' OR EXISTS (SELECT 1 FROM outbox WHERE id = CAST(substr(OLD.subject, 8) AS INTEGER))
BEGIN SELECT RAISE(ABORT, 'operator_log is append-only'); END;
