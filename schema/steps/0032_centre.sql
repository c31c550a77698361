-- Boxes that report their orders to a centre. A new order writes to none of these tables.

-- At a box: one row while it has a centre.
CREATE TABLE forwarding (
  id           INTEGER NOT NULL PRIMARY KEY CONSTRAINT forwarding_one_row CHECK (id = 1),
  last_report  INTEGER NOT NULL, -- its number
  made_at      INTEGER NOT NULL,
  open_key     TEXT    NOT NULL, -- of its ticket; '' once the answer was read
  restored     INTEGER NOT NULL, -- the centre's last report when this file was last found behind it
  past         INTEGER NOT NULL  -- the orders up to this number are still to be reported
) STRICT;

-- At a box: the numbers of orders that are new or have changed since their last report.
CREATE TABLE forward_due (
  number  INTEGER NOT NULL PRIMARY KEY
) STRICT;

-- At a centre, as are the rest. No ticket, account or decision refers to these rows.
CREATE TABLE boxes (
  name         TEXT    NOT NULL PRIMARY KEY CONSTRAINT boxes_name CHECK (length(name) BETWEEN 1 AND 40),
  secret       BLOB    CONSTRAINT boxes_secret_once UNIQUE, -- the SHA-256 of its token; NULL once revoked
  shop         TEXT    NOT NULL DEFAULT '', -- of the first file that has used the token
  heard_at     INTEGER,
  last_report  INTEGER NOT NULL DEFAULT 0,
  last_key     TEXT    NOT NULL DEFAULT '',
  last_answer  TEXT    NOT NULL DEFAULT '',
  unsent       INTEGER NOT NULL DEFAULT 0
) STRICT, WITHOUT ROWID;

CREATE TABLE box_orders (
  order_id    TEXT    NOT NULL PRIMARY KEY,
  box         TEXT    NOT NULL,
  decided_at  INTEGER NOT NULL,
  state       TEXT    NOT NULL,
  restored    INTEGER NOT NULL, -- forwarding.restored of its last report
  facts       TEXT    NOT NULL, -- JSON
  CONSTRAINT box_orders_id CHECK (substr(order_id, 1, length(box) + 1) = box || ':')
) STRICT, WITHOUT ROWID;
CREATE INDEX box_orders_time ON box_orders (decided_at, order_id);
CREATE INDEX box_orders_box ON box_orders (box, decided_at, order_id);
CREATE INDEX box_orders_state ON box_orders (state, decided_at, order_id);

-- The columns are those of index_totals.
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
