-- Retention and erasure. Pruning deletes bodies, attempts and finished tickets, but never an event's row, a decision or a
-- ledger row. These tables have its settings, and what must be remembered of the deleted rows.

-- The retention periods.
CREATE TABLE retention (
  id            INTEGER NOT NULL PRIMARY KEY CONSTRAINT retention_one_row CHECK (id = 1),
  nightly       INTEGER NOT NULL, -- 1: prune every night
  bodies_days   INTEGER NOT NULL, -- for the bodies of events and requests
  tickets_days  INTEGER NOT NULL, -- for finished tickets
  CONSTRAINT retention_days CHECK (0 <= bodies_days AND bodies_days <= tickets_days AND tickets_days <= 36500)
) STRICT;

INSERT INTO retention (id, nightly, bodies_days, tickets_days) VALUES (1, 1, 30, 400);

-- What pruning needs of each effect's settings, from the last process that started with that effect.
CREATE TABLE effect_retention (
  effect_type  TEXT    NOT NULL PRIMARY KEY,
  keep_ms      INTEGER NOT NULL CONSTRAINT effect_retention_keep CHECK (keep_ms >= 0), -- 0: the periods in retention apply
  looked_up    INTEGER NOT NULL -- 1: its lookups are tested with its last success
) STRICT, WITHOUT ROWID;

-- One reading of the clock each night. It distinguishes weeks without orders from a clock that has jumped.
CREATE TABLE nights (
  seq  INTEGER NOT NULL PRIMARY KEY,
  at   INTEGER NOT NULL
) STRICT;

-- The orders that pruning has taken something from.
CREATE TABLE pruned_orders (
  order_id        TEXT    NOT NULL PRIMARY KEY,
  receipt_sha256  BLOB    NOT NULL, -- of the proof receipt before the first row was pruned
  refs            TEXT,             -- JSON: the vendor's ids, if only the event's body had them
  pruned_at       INTEGER NOT NULL,
  seq             INTEGER NOT NULL
) STRICT, WITHOUT ROWID;

-- The tickets that were sent to a target and whose attempts are pruned. A refund's ticket is recreated from its row when
-- the gateway reports on it.
CREATE TABLE pruned_tickets (
  order_id    TEXT    NOT NULL,
  effect_key  TEXT    NOT NULL,
  ticket_id   INTEGER NOT NULL,
  wire_key    TEXT    NOT NULL,
  receipt     TEXT    NOT NULL, -- the target's own id of the effect, or ''
  refund      TEXT,             -- a refund's payload, with the amount given back; NULL for other effects
  PRIMARY KEY (order_id, effect_key)
) STRICT, WITHOUT ROWID;

-- Finds a pruned refund by our key.
CREATE INDEX pruned_refund_key ON pruned_tickets (wire_key) WHERE refund IS NOT NULL;

-- Finds a pruned refund by the gateway's id.
CREATE INDEX pruned_refund_receipt ON pruned_tickets (receipt) WHERE refund IS NOT NULL;

-- The keys of an application's tickets whose requests or rows are pruned. They stay for ever, to deduplicate repeats. A key
-- that is also in the ledger was done, and any other was discarded.
CREATE TABLE pruned_keys (
  effect_key  TEXT    NOT NULL PRIMARY KEY,
  ticket_id   INTEGER NOT NULL,
  withdrawn   INTEGER NOT NULL, -- 1: comanda discarded a rule's ticket, so the rule may add another under the next key
  discarded_type TEXT NOT NULL DEFAULT '' -- of a discarded ticket, which has no ledger row; '' before schema 88
) STRICT, WITHOUT ROWID;

-- The customers that `comanda forget` has begun to erase. A row is deleted once the bytes are overwritten.
CREATE TABLE forgettings (
  digest  TEXT NOT NULL PRIMARY KEY -- the SHA-256 of the customer's id, in hex
) STRICT, WITHOUT ROWID;
