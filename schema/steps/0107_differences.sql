-- What the file that a restore has replaced knew better than the backup. A row is deleted once it is dealt with.
CREATE TABLE comanda_differences (
  id        INTEGER NOT NULL PRIMARY KEY, -- a sequence number
  subject   TEXT    NOT NULL,             -- an order's id, a customer's id or an idempotency key
  kind      TEXT    NOT NULL,             -- see outbox.DifferenceKind
  item      TEXT    NOT NULL,             -- tells several of one subject and kind apart, or is ''
  known     TEXT    NOT NULL              -- JSON: what the replaced file knew
            CONSTRAINT comanda_differences_known CHECK (json_valid(known)),
  found_at  INTEGER NOT NULL
) STRICT;

CREATE UNIQUE INDEX comanda_differences_subject ON comanda_differences (subject, kind, item);

ALTER TABLE runs ADD COLUMN may_have_branched INTEGER NOT NULL DEFAULT 0;
