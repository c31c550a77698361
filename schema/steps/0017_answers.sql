-- Answers that are not final, keys that are spent, and the reach of a target.

-- The shop's own part of every key on the wire. A file that was in use before this step keeps its keys: its name is ''.
CREATE TABLE shop (
  id    INTEGER NOT NULL PRIMARY KEY CONSTRAINT shop_one_row CHECK (id = 1),
  name  TEXT    NOT NULL
) STRICT;
INSERT INTO shop (id, name) SELECT 1, CASE
  WHEN (SELECT value FROM sequence) > 0 OR (SELECT touched FROM relay_state) <> 0 OR EXISTS (SELECT 1 FROM credit_limits) THEN ''
  ELSE lower(hex(randomblob(5))) END;

-- When the target accepted the effect without finishing it. NULL again once its end is known.
ALTER TABLE outbox ADD COLUMN accepted_at INTEGER;
CREATE INDEX outbox_accepted ON outbox (effect_type) WHERE accepted_at IS NOT NULL;

-- Letters that the target has answered for good, without an effect. Their ticket has gone on under a new key.
CREATE TABLE retired_keys (
  ticket_id   INTEGER NOT NULL REFERENCES outbox (id),
  wire_key    TEXT    NOT NULL,
  wire_body   BLOB,
  retired_at  INTEGER NOT NULL,
  seq         INTEGER NOT NULL,
  PRIMARY KEY (ticket_id, seq)
) STRICT, WITHOUT ROWID;
DROP TRIGGER outbox_wire_is_frozen;
CREATE TRIGGER outbox_wire_is_frozen BEFORE UPDATE OF wire_body, wire_key, idempotency_key ON outbox
WHEN OLD.wire_key IS NOT NULL AND (NEW.idempotency_key IS NOT OLD.idempotency_key
  OR (NEW.wire_key IS NOT OLD.wire_key OR NEW.wire_body IS NOT OLD.wire_body)
    AND NOT EXISTS (SELECT 1 FROM retired_keys WHERE ticket_id = OLD.id AND wire_key = OLD.wire_key))
BEGIN SELECT RAISE(ABORT, 'what was sent once can not be changed'); END;

-- 1: the answer was marked as a stored one.
ALTER TABLE attempts ADD COLUMN replayed INTEGER NOT NULL DEFAULT 0;
-- 1: the target has answered this key for good, so no request under it is still running.
ALTER TABLE attempts ADD COLUMN final INTEGER NOT NULL DEFAULT 0;
-- 1: the wall clock was synchronised, so begun_at proves an age after a boot.
ALTER TABLE attempts ADD COLUMN clock_synchronised INTEGER NOT NULL DEFAULT 0;
DROP INDEX attempts_unknown;
CREATE INDEX attempts_unknown ON attempts (ticket_id)
  WHERE kind = 'send' AND closed_seq = 0 AND (outcome IS NULL OR outcome = 'unknown' OR outcome = 'pending' OR outcome = 'unclear');
DROP INDEX attempts_done;
CREATE INDEX attempts_done ON attempts (target, id) WHERE outcome = 'done' OR outcome = 'found';

-- Requests in a row, of all processes, that did not reach the target, and how many probes among them put a ticket in doubt.
ALTER TABLE targets ADD COLUMN missed INTEGER NOT NULL DEFAULT 0;
ALTER TABLE targets ADD COLUMN risked INTEGER NOT NULL DEFAULT 0;
-- The sequence number at which it was last reached after a miss, and at which it last took a probe after a refusal.
ALTER TABLE targets ADD COLUMN reached_seq INTEGER NOT NULL DEFAULT 0;
ALTER TABLE targets ADD COLUMN admitted_seq INTEGER NOT NULL DEFAULT 0;
-- Since when it has answered nothing but "not yet"; 0 otherwise.
ALTER TABLE targets ADD COLUMN held_since INTEGER NOT NULL DEFAULT 0;
