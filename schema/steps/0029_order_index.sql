-- The order index: search terms and totals. Its rows follow from other tables and are written later, in sets
-- (store/index.go), so a new order writes none of them. An order's number is its rowid.

CREATE TABLE index_cursor (
  id          INTEGER NOT NULL PRIMARY KEY CONSTRAINT index_cursor_one_row CHECK (id = 1),
  last_order  INTEGER NOT NULL
) STRICT;

-- A row says which of 64 consecutive orders have a term. The segment comes first, so a set of new orders touches few
-- pages however large the file is. Terms are compared byte by byte.
CREATE TABLE index_terms (
  segment  INTEGER NOT NULL, -- number / 4096
  term     TEXT    NOT NULL,
  block    INTEGER NOT NULL, -- number / 64 % 64
  bits     INTEGER NOT NULL, -- bit number % 64
  PRIMARY KEY (segment, term, block)
) STRICT, WITHOUT ROWID;

-- Sums by quarters of an hour, at one of which a day begins in every time zone, and again by longer spans.
CREATE TABLE index_totals (
  span      INTEGER NOT NULL, -- in quarters
  quarter   INTEGER NOT NULL, -- the span's first: Unix milliseconds / 900,000
  source    TEXT    NOT NULL,
  currency  TEXT    NOT NULL,
  kind      TEXT    NOT NULL, -- the state of orders, or the standing of refunds
  n         INTEGER NOT NULL,
  high      INTEGER NOT NULL, -- the sum is high * 10^9 + low ten-thousandths
  low       INTEGER NOT NULL,
  PRIMARY KEY (span, quarter, source, currency, kind)
) STRICT, WITHOUT ROWID;

-- Each refund as index_totals counts it, so that it can be taken out again.
CREATE TABLE index_refunds (
  number    INTEGER NOT NULL,
  nth       INTEGER NOT NULL,
  standing  TEXT    NOT NULL,
  at        INTEGER NOT NULL,
  amount    TEXT    NOT NULL,
  currency  TEXT    NOT NULL,
  PRIMARY KEY (number, nth)
) STRICT, WITHOUT ROWID;

-- The open tickets of indexed orders. An order is stale when one has left its phase. Ticket 0 makes it stale outright.
CREATE TABLE index_open (
  number     INTEGER NOT NULL,
  ticket_id  INTEGER NOT NULL,
  phase      TEXT    NOT NULL,
  PRIMARY KEY (number, ticket_id)
) STRICT, WITHOUT ROWID;
