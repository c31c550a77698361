-- What is read before a refund is sent.

-- The refunds whose gateway answers with a list that can't be understood. A read that works deletes the row.
CREATE TABLE garbled_lists (
  ticket_id INTEGER NOT NULL PRIMARY KEY,
  since     INTEGER NOT NULL,
  state     TEXT    NOT NULL, -- asked: a person was asked whether to send without looking; waived: they said yes
  CONSTRAINT garbled_lists_state CHECK (state IN ('tried', 'asked', 'waived'))
) STRICT;

-- A relay's newest wish, for each refund, that a server read the order's own records at its shop.
CREATE TABLE record_reads (
  ticket_id   INTEGER NOT NULL PRIMARY KEY,
  claim_token TEXT    NOT NULL, -- the read counts for this claim alone
  source      TEXT    NOT NULL,
  order_id    TEXT    NOT NULL,
  state       TEXT    NOT NULL,
  CONSTRAINT record_reads_state CHECK (state IN ('wanted', 'reading', 'read', 'failed'))
) STRICT;
CREATE INDEX record_reads_open ON record_reads (source, state) WHERE state IN ('wanted', 'reading');

-- The targets and sources at which the last refund went out without looking. A read that works deletes the row.
CREATE TABLE read_troubles (
  kind    TEXT    NOT NULL,
  name    TEXT    NOT NULL,
  cause   TEXT    NOT NULL,
  detail  TEXT    NOT NULL, -- the answer, for a person
  since   INTEGER NOT NULL,
  last_at INTEGER NOT NULL,
  PRIMARY KEY (kind, name),
  CONSTRAINT read_troubles_cause CHECK (kind = 'target' AND cause IN ('denied', 'no list') OR kind = 'source' AND cause IN ('failed', 'late'))
) STRICT, WITHOUT ROWID;

-- What a server can learn of one order: nothing (''), its 'refunds', or the 'whole' of what the source's lists tell.
ALTER TABLE sources ADD COLUMN records TEXT NOT NULL DEFAULT '';
