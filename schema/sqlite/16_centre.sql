-- Several installations (boxes) can report their orders to one (the centre). A box uses the first two tables, and the
-- centre the others. No ticket, account or decision at the centre refers to the reported orders.

-- A box's progress in reporting. It has its row while the box has a centre.
CREATE TABLE forwarding (
  id           INTEGER NOT NULL PRIMARY KEY CONSTRAINT forwarding_one_row CHECK (id = 1),
  last_report  INTEGER NOT NULL, -- its number
  made_at      INTEGER NOT NULL,
  open_key     TEXT    NOT NULL, -- the key of that report's ticket; '' once the response was read
  restored     INTEGER NOT NULL, -- the centre's last report when this database was last found to be behind it
  past         INTEGER NOT NULL  -- the orders up to this number are still to be reported
) STRICT;

-- The orders that are new or have changed since their last report.
CREATE TABLE forward_due (
  number  INTEGER NOT NULL PRIMARY KEY -- the rowid in orders
) STRICT;

-- The boxes that the centre knows.
CREATE TABLE boxes (
  name         TEXT    NOT NULL PRIMARY KEY CONSTRAINT boxes_name CHECK (length(name) BETWEEN 1 AND 40),
  secret       BLOB    CONSTRAINT boxes_secret_once UNIQUE, -- the SHA-256 of its token; NULL once revoked
  shop         TEXT    NOT NULL DEFAULT '', -- the name of the first database that used the token
  heard_at     INTEGER,
  last_report  INTEGER NOT NULL DEFAULT 0,  -- with the next two: the number, key and response of its last report
  last_key     TEXT    NOT NULL DEFAULT '',
  last_answer  TEXT    NOT NULL DEFAULT '',
  unsent       INTEGER NOT NULL DEFAULT 0   -- the orders that it still had to report then
) STRICT, WITHOUT ROWID;

-- The boxes' orders as they were last reported.
CREATE TABLE box_orders (
  order_id    TEXT    NOT NULL PRIMARY KEY, -- with the box's name and a colon in front
  box         TEXT    NOT NULL,
  decided_at  INTEGER NOT NULL,
  state       TEXT    NOT NULL,
  restored    INTEGER NOT NULL,             -- forwarding.restored of its last report
  facts       TEXT    NOT NULL,             -- JSON
  CONSTRAINT box_orders_id CHECK (substr(order_id, 1, length(box) + 1) = box || ':')
) STRICT, WITHOUT ROWID;

-- Lists the orders of all boxes by time.
CREATE INDEX box_orders_time ON box_orders (decided_at, order_id);

-- Lists the orders of one box.
CREATE INDEX box_orders_box ON box_orders (box, decided_at, order_id);

-- Lists the orders in one state.
CREATE INDEX box_orders_state ON box_orders (state, decided_at, order_id);

-- Each box's counts and sums by quarter of an hour. The columns mean the same as in index_totals.
CREATE TABLE box_totals (
  quarter   INTEGER NOT NULL,
  box       TEXT    NOT NULL,
  currency  TEXT    NOT NULL,
  kind      TEXT    NOT NULL,
  n         INTEGER NOT NULL,
  high      INTEGER NOT NULL,
  low       INTEGER NOT NULL,
  PRIMARY KEY (quarter, box, currency, kind)
) STRICT, WITHOUT ROWID;
