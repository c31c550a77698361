-- Pruning: its settings, its calendar, and the remains of pruned orders. A new order writes to none of these tables.

-- A file that was in use before this step is not pruned until an operator says so.
CREATE TABLE retention (
  id            INTEGER NOT NULL PRIMARY KEY CONSTRAINT retention_one_row CHECK (id = 1),
  nightly       INTEGER NOT NULL,
  bodies_days   INTEGER NOT NULL,
  tickets_days  INTEGER NOT NULL,
  CONSTRAINT retention_days CHECK (0 <= bodies_days AND bodies_days <= tickets_days AND tickets_days <= 36500)
) STRICT;
INSERT INTO retention (id, nightly, bodies_days, tickets_days) SELECT 1,
  NOT (EXISTS (SELECT 1 FROM sequence WHERE value > 0) OR EXISTS (SELECT 1 FROM outbox) OR EXISTS (SELECT 1 FROM credit_limits)), 30, 400;

-- One reading of the clock each night, which tells weeks without orders from a clock that has jumped.
CREATE TABLE nights (
  seq  INTEGER NOT NULL PRIMARY KEY,
  at   INTEGER NOT NULL
) STRICT;

CREATE TABLE pruned_orders (
  order_id        TEXT    NOT NULL PRIMARY KEY,
  receipt_sha256  BLOB    NOT NULL, -- of the proof receipt before the first row was pruned
  refs            TEXT,             -- JSON: the vendor's ids, if the event's body alone had them
  pruned_at       INTEGER NOT NULL,
  seq             INTEGER NOT NULL
) STRICT, WITHOUT ROWID;

-- Tickets that were sent to a target and have lost their attempts. A refund is made a ticket again from its row here
-- when its gateway reports on it.
CREATE TABLE pruned_tickets (
  order_id     TEXT    NOT NULL,
  effect_key   TEXT    NOT NULL,
  ticket_id    INTEGER NOT NULL,
  wire_key     TEXT    NOT NULL,
  receipt      TEXT    NOT NULL, -- the target's own id of the effect, or ''
  refund       TEXT,             -- the payload of a refund, with the sum given back; NULL for other effects
  PRIMARY KEY (order_id, effect_key)
) STRICT, WITHOUT ROWID;
CREATE INDEX pruned_refund_key     ON pruned_tickets (wire_key) WHERE refund IS NOT NULL;
CREATE INDEX pruned_refund_receipt ON pruned_tickets (receipt) WHERE refund IS NOT NULL;

-- A customer's id and an operator's free words can be blotted out. The act, its author and its time can't.
DROP TRIGGER operator_log_no_update;
CREATE TRIGGER operator_log_no_update BEFORE UPDATE ON operator_log
WHEN NOT (NEW.id = OLD.id AND NEW.at = OLD.at AND NEW.who = OLD.who AND NEW.action = OLD.action AND NEW.seq = OLD.seq
  AND (NEW.subject = OLD.subject OR NEW.subject = '(forgotten)' AND OLD.action = 'credit set')
  AND NEW.detail = '(forgotten)' || CASE WHEN OLD.detail GLOB '* (send again)' THEN ' (send again)' ELSE '' END)
BEGIN SELECT RAISE(ABORT, 'operator_log is append-only'); END;
