-- The checks around a refund: limits and reads before it is sent, and the gateway's reports afterwards.

-- The refunds that were checked against a refund limit.
CREATE TABLE limited_refunds (
  ticket_id   INTEGER NOT NULL PRIMARY KEY REFERENCES outbox (id),
  counted_at  INTEGER,                   -- when it was let through; NULL while it is held
  released    INTEGER NOT NULL DEFAULT 0 -- 1: a person has allowed it beyond the limit
) STRICT;

-- The refunds that count in a limit's period.
CREATE INDEX limited_refunds_counted ON limited_refunds (counted_at);

-- The refunds whose gateway responds with an unreadable list of earlier refunds. A successful read deletes the row.
CREATE TABLE garbled_lists (
  ticket_id  INTEGER NOT NULL PRIMARY KEY,
  since      INTEGER NOT NULL,
  state      TEXT    NOT NULL, -- asked: a person was asked whether to send without the list; waived: they agreed
  CONSTRAINT garbled_lists_state CHECK (state IN ('tried', 'asked', 'waived'))
) STRICT;

-- A relay's newest request, for each refund, that a server fetch the order's records from its shop.
CREATE TABLE record_reads (
  ticket_id    INTEGER NOT NULL PRIMARY KEY,
  claim_token  TEXT    NOT NULL, -- the read counts for this claim alone
  source       TEXT    NOT NULL,
  order_id     TEXT    NOT NULL,
  state        TEXT    NOT NULL,
  CONSTRAINT record_reads_state CHECK (state IN ('wanted', 'reading', 'read', 'failed'))
) STRICT;

-- A source's unfinished reads.
CREATE INDEX record_reads_open ON record_reads (source, state) WHERE state IN ('wanted', 'reading');

-- The targets and sources whose last refund went out without the read before it. A successful read deletes the row.
CREATE TABLE read_troubles (
  kind     TEXT    NOT NULL,
  name     TEXT    NOT NULL,
  cause    TEXT    NOT NULL,
  detail   TEXT    NOT NULL, -- the response, for a person
  since    INTEGER NOT NULL,
  last_at  INTEGER NOT NULL,
  PRIMARY KEY (kind, name),
  CONSTRAINT read_troubles_cause CHECK (
    kind = 'target' AND cause IN ('denied', 'no list') OR kind = 'source' AND cause IN ('failed', 'late')
  )
) STRICT, WITHOUT ROWID;

-- What gateways have reported of refunds, by our key or by their own id. A row may arrive before its refund is known.
CREATE TABLE refund_news (
  wire_key     TEXT    NOT NULL,
  receipt      TEXT    NOT NULL,           -- the gateway's id of the refund
  outcome      TEXT    NOT NULL,           -- 'done', 'pending' or 'failed'
  payment_id   TEXT    NOT NULL,
  says         TEXT    NOT NULL,           -- the gateway's own words
  received_at  INTEGER NOT NULL,
  asked        INTEGER NOT NULL DEFAULT 0, -- 1: comanda asked the gateway; 0: a source reported it
  PRIMARY KEY (wire_key, receipt, outcome, payment_id)
) STRICT, WITHOUT ROWID;

-- Finds reports by the gateway's id.
CREATE INDEX refund_news_receipt ON refund_news (receipt);

-- When the gateway is next asked whether an order's refunds still stand. A row stays after its last check, so that the same
-- refunds begin no new round.
CREATE TABLE rechecks (
  order_id  TEXT    NOT NULL PRIMARY KEY,
  movement  INTEGER NOT NULL, -- the seq of the movement that began this round
  age_ms    INTEGER NOT NULL, -- the sum of the round's waits up to the next check
  misses    INTEGER NOT NULL, -- tries of that check without a usable response
  due_at    INTEGER,          -- NULL after the last check
  pending_ms INTEGER NOT NULL DEFAULT 0 -- the sum of the waits since a check found a refund pending, or 0
) STRICT, WITHOUT ROWID;

-- The remaining checks by due time.
CREATE INDEX rechecks_due ON rechecks (due_at) WHERE due_at IS NOT NULL;

-- For reconciliation: a person's choice of columns for the gateway statements with a given header. The statements
-- themselves are not stored.
CREATE TABLE statement_layouts (
  header_sha256  TEXT NOT NULL PRIMARY KEY,
  layout         TEXT NOT NULL -- JSON
) STRICT, WITHOUT ROWID;
