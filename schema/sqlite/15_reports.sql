-- Search indexes and sums for reports. They are derived from other tables and written later, in batches, so a new order
-- pays nothing for them and no decision depends on them. An order's number is its rowid in orders.

-- How far the order index (the index_ tables) has come. Readers add the orders after the cursor themselves.
CREATE TABLE index_cursor (
  id          INTEGER NOT NULL PRIMARY KEY CONSTRAINT index_cursor_one_row CHECK (id = 1),
  last_order  INTEGER NOT NULL -- its number
) STRICT;

-- An inverted index of bitmaps: a row says which of 64 consecutive orders have a term. The segment comes first, so a batch
-- of new orders touches few pages however large the file is.
CREATE TABLE index_terms (
  segment  INTEGER NOT NULL, -- number / 4096
  term     TEXT    NOT NULL,
  block    INTEGER NOT NULL, -- number / 64 % 64
  bits     INTEGER NOT NULL, -- bit number % 64
  PRIMARY KEY (segment, term, block)
) STRICT, WITHOUT ROWID;

-- Counts and sums of orders and refunds for each quarter of an hour, and again for longer spans. In every time zone, a day
-- begins at such a quarter.
CREATE TABLE index_totals (
  span      INTEGER NOT NULL, -- its length in quarters
  quarter   INTEGER NOT NULL, -- the span's first: Unix milliseconds / 900,000
  source    TEXT    NOT NULL,
  currency  TEXT    NOT NULL,
  kind      TEXT    NOT NULL, -- what is summed, such as orders in a state or refunds in a standing
  n         INTEGER NOT NULL,
  high      INTEGER NOT NULL, -- the sum is high * 10^9 + low, in ten-thousandths
  low       INTEGER NOT NULL,
  PRIMARY KEY (span, quarter, source, currency, kind)
) STRICT, WITHOUT ROWID;

-- Each refund as index_totals counts it, so that it can be subtracted when it changes.
CREATE TABLE index_refunds (
  number    INTEGER NOT NULL, -- the order's
  nth       INTEGER NOT NULL, -- its position among the order's refunds
  standing  TEXT    NOT NULL,
  at        INTEGER NOT NULL,
  amount    TEXT    NOT NULL,
  currency  TEXT    NOT NULL,
  PRIMARY KEY (number, nth)
) STRICT, WITHOUT ROWID;

-- The open tickets of indexed orders. An order must be indexed again when one of them has left its phase.
CREATE TABLE index_open (
  number     INTEGER NOT NULL, -- the order's
  ticket_id  INTEGER NOT NULL, -- 0 marks the order as stale outright
  phase      TEXT    NOT NULL, -- where the ticket stood when it was indexed
  PRIMARY KEY (number, ticket_id)
) STRICT, WITHOUT ROWID;

-- The substring search of customers' names and ids. It is laid out like index_terms, over customers.index_number.
CREATE TABLE customer_trigrams (
  segment  INTEGER NOT NULL,
  trigram  TEXT    NOT NULL,
  block    INTEGER NOT NULL,
  bits     INTEGER NOT NULL,
  PRIMARY KEY (segment, trigram, block)
) STRICT, WITHOUT ROWID;

-- How far sales_sums has come.
CREATE TABLE sales_cursor (
  id           INTEGER NOT NULL PRIMARY KEY CONSTRAINT sales_cursor_one CHECK (id = 1),
  last_entry   INTEGER NOT NULL,           -- the sums include till_journal up to this seq
  writes       INTEGER NOT NULL,           -- counts their changes, so that two processes don't add the same batch
  swept_entry  INTEGER NOT NULL DEFAULT 0, -- if the next entry corrects a cost: the sums have the new cost up to this seq
  swept_order  INTEGER NOT NULL DEFAULT 0  -- and up to the web order with this number
) STRICT;

-- The sums behind the sales reports. A span's sums are those of all its parts. The table has a rowid because long rows in
-- the key's b-tree would slow every seek.
CREATE TABLE sales_sums (
  topic    TEXT    NOT NULL, -- 'articles' or 'people'
  span     INTEGER NOT NULL, -- in quarters of an hour; 0 is a calendar month in UTC
  quarter  INTEGER NOT NULL, -- the span's first
  part     INTEGER NOT NULL,
  size     INTEGER NOT NULL, -- the number of lines in sums
  sums     TEXT    NOT NULL,
  PRIMARY KEY (topic, span, quarter, part)
) STRICT;

-- The web orders that are missing or out of date in sales_sums.
CREATE TABLE sales_due (
  number  INTEGER NOT NULL PRIMARY KEY,
  marks   INTEGER NOT NULL -- rises if the order changes again while it is being summed
) STRICT;

-- What a web order has added to sales_sums, so that it can be subtracted when the order changes.
CREATE TABLE sales_of_orders (
  number  INTEGER NOT NULL PRIMARY KEY,
  sums    TEXT    NOT NULL -- JSON
) STRICT;

-- The acts at a till that have a discount, a changed price or the like, by person.
CREATE TABLE till_exceptions (
  who   TEXT    NOT NULL,
  kind  TEXT    NOT NULL,
  at    INTEGER NOT NULL,
  seq   INTEGER NOT NULL, -- till_journal.seq
  PRIMARY KEY (who, kind, at, seq)
) STRICT, WITHOUT ROWID;

-- Readings of two counters for the console's chart, one for each minute with activity. A minute's work is the difference to
-- the next reading. The newest 1,440 are kept.
CREATE TABLE activity (
  id       INTEGER PRIMARY KEY,
  minute   INTEGER NOT NULL, -- Unix milliseconds / 60,000
  orders   INTEGER NOT NULL, -- decided before that minute
  effects  INTEGER NOT NULL  -- tickets done before that minute
) STRICT;
