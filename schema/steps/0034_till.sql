-- The till: articles with their stock, and the journal of all that happens at a drawer. Amounts and quantities are decimal text.

CREATE TABLE articles (
  sku          TEXT    NOT NULL PRIMARY KEY CONSTRAINT articles_sku CHECK (sku <> ''),
  sku_key      TEXT    NOT NULL, -- as a scanned or typed code is compared
  name         TEXT    NOT NULL CONSTRAINT articles_name CHECK (name <> ''),
  name_fold    TEXT    NOT NULL,
  barcodes     TEXT    NOT NULL, -- JSON
  unit         TEXT    NOT NULL CONSTRAINT articles_unit CHECK (unit IN ('piece', 'kilo')),
  price        TEXT    NOT NULL, -- with tax; '' is asked for at each sale
  currency     TEXT    NOT NULL,
  tax_rate     TEXT    NOT NULL, -- per cent
  minimum      TEXT    NOT NULL, -- '' for none
  archived     INTEGER NOT NULL,
  stock        TEXT    NOT NULL, -- the sum of its stock_moves
  low          INTEGER NOT NULL, -- 1: stock is below 0, or not above the minimum
  counted_seq  INTEGER NOT NULL  -- its last count includes all that had left the shelf up to this number
) STRICT, WITHOUT ROWID;
CREATE INDEX articles_by_key  ON articles (sku_key);
CREATE INDEX articles_by_name ON articles (name_fold, archived);
CREATE INDEX articles_low     ON articles (name_fold) WHERE low = 1;

CREATE TABLE article_codes (
  code  TEXT NOT NULL PRIMARY KEY, -- a barcode, as codes are compared
  sku   TEXT NOT NULL
) STRICT, WITHOUT ROWID;

CREATE TABLE stock_moves (
  seq        INTEGER NOT NULL PRIMARY KEY,
  move_key   TEXT    NOT NULL CONSTRAINT stock_moves_once UNIQUE, -- a ticket's key, or the id of a person's act
  sku        TEXT    NOT NULL,
  kind       TEXT    NOT NULL CONSTRAINT stock_moves_kind CHECK (kind IN ('received', 'sold', 'returned', 'counted', 'lost')),
  quantity   TEXT    NOT NULL, -- as it was given
  change     TEXT    NOT NULL, -- of the level, with its sign
  cause_seq  INTEGER NOT NULL, -- when it happened on the shelf; a ticket may be carried out much later
  order_id   TEXT    NOT NULL,
  note       TEXT    NOT NULL,
  who        TEXT    NOT NULL,
  at         INTEGER NOT NULL
) STRICT;
CREATE INDEX stock_moves_sku ON stock_moves (sku, seq);

-- Each epoch numbers its paper in a series of its own, which is drawn at random.
CREATE TABLE till_series (
  epoch   INTEGER NOT NULL PRIMARY KEY,
  series  TEXT    NOT NULL CONSTRAINT till_series_once UNIQUE
) STRICT;

-- Every act at a till. It names no customer: the order or the account's entry does.
CREATE TABLE till_journal (
  seq         INTEGER NOT NULL PRIMARY KEY,
  kind        TEXT    NOT NULL CONSTRAINT till_journal_kind CHECK (kind IN ('sale', 'return', 'payment', 'unpayment', 'float', 'in', 'out', 'closing')),
  act_id      TEXT    NOT NULL, -- the caller's: a repeat counts once
  digest      TEXT    NOT NULL, -- of the request
  series      TEXT    NOT NULL,
  n           INTEGER NOT NULL CONSTRAINT till_journal_n CHECK (n > 0),
  till        TEXT    NOT NULL,
  drawer      INTEGER NOT NULL, -- the seq of the act that opened it
  order_id    TEXT    NOT NULL, -- of a sale or a return
  currency    TEXT    NOT NULL,
  total       TEXT    NOT NULL,
  rounding    TEXT    NOT NULL, -- payments add up to total and rounding
  change      TEXT    NOT NULL,
  line_items  TEXT    NOT NULL, -- JSON
  payments    TEXT    NOT NULL, -- JSON
  closing     TEXT    NOT NULL, -- JSON, or ''
  note        TEXT    NOT NULL,
  who         TEXT    NOT NULL,
  at          INTEGER NOT NULL,
  CONSTRAINT till_journal_once   UNIQUE (kind, act_id),
  CONSTRAINT till_journal_number UNIQUE (kind, series, n)
) STRICT;
CREATE INDEX till_journal_kind_at ON till_journal (kind, at);
CREATE INDEX till_journal_drawer  ON till_journal (drawer, seq);
CREATE INDEX till_journal_returns ON till_journal (order_id) WHERE kind = 'return';

-- The drawers that are open, each with the sums of its rows in the journal.
CREATE TABLE drawers (
  till       TEXT    NOT NULL,
  currency   TEXT    NOT NULL,
  id         INTEGER NOT NULL,
  opened_at  INTEGER NOT NULL,
  sums       TEXT    NOT NULL, -- JSON
  PRIMARY KEY (till, currency)
) STRICT, WITHOUT ROWID;

-- The sums of all tills for each quarter of an hour, so that a report reads no entries.
CREATE TABLE till_totals (
  quarter   INTEGER NOT NULL,
  currency  TEXT    NOT NULL,
  sums      TEXT    NOT NULL, -- JSON
  PRIMARY KEY (quarter, currency)
) STRICT, WITHOUT ROWID;

CREATE TABLE till_settings (
  id         INTEGER NOT NULL PRIMARY KEY CONSTRAINT till_settings_one CHECK (id = 1),
  cash_step  TEXT    NOT NULL -- cash is rounded to this; '0' for not at all
) STRICT;

CREATE VIEW articles_v AS SELECT sku, name, barcodes, unit, price, currency, tax_rate, minimum, archived, stock FROM articles;
CREATE VIEW stock_moves_v AS SELECT seq, move_key, sku, kind, quantity, change, order_id, note, who, strftime('%Y-%m-%dT%H:%M:%fZ', at / 1000.0, 'unixepoch') AS at FROM stock_moves;
CREATE VIEW till_journal_v AS SELECT seq, kind, act_id, series, n, till, drawer, order_id, currency, total, rounding, change, line_items, payments, closing, note, who,
  strftime('%Y-%m-%dT%H:%M:%fZ', at / 1000.0, 'unixepoch') AS at FROM till_journal;

CREATE TRIGGER stock_moves_no_delete BEFORE DELETE ON stock_moves BEGIN SELECT RAISE(ABORT, 'stock_moves is append-only'); END;
CREATE TRIGGER stock_moves_no_update BEFORE UPDATE ON stock_moves BEGIN SELECT RAISE(ABORT, 'stock_moves is append-only'); END;
CREATE TRIGGER till_journal_no_delete BEFORE DELETE ON till_journal BEGIN SELECT RAISE(ABORT, 'till_journal is append-only'); END;
CREATE TRIGGER till_journal_no_update BEFORE UPDATE ON till_journal BEGIN SELECT RAISE(ABORT, 'till_journal is append-only'); END;
CREATE TRIGGER till_series_no_delete BEFORE DELETE ON till_series BEGIN SELECT RAISE(ABORT, 'till_series is append-only'); END;
CREATE TRIGGER till_series_no_update BEFORE UPDATE ON till_series BEGIN SELECT RAISE(ABORT, 'till_series is append-only'); END;

-- Another client can give a sale of the till no refund ticket. The trigger's other statements are as they were.
DROP TRIGGER outbox_new;
CREATE TRIGGER outbox_new AFTER INSERT ON outbox
WHEN NEW.seq = 0 OR NEW.status NOT IN ('pending', 'processing') OR EXISTS (SELECT 1 FROM ticket_replaced)
BEGIN
  SELECT RAISE(ABORT, 'this order was sold at the till, so its money goes back at the till') WHERE NEW.effect_type IN ('issue_refund', 'part_refund')
    AND EXISTS (SELECT 1 FROM movements WHERE order_id = NEW.aggregate_id AND kind = 'payment' AND source = '(till)');
  UPDATE sequence SET value = value + 1 WHERE NEW.seq = 0;
  UPDATE outbox SET seq = (SELECT value FROM sequence) WHERE id = NEW.id AND seq = 0;
  UPDATE ticket_counts SET n = n - (SELECT count(*) FROM ticket_replaced AS r WHERE r.effect_type = ticket_counts.effect_type
    AND r.status = ticket_counts.status AND (r.id = NEW.id OR NOT EXISTS (SELECT 1 FROM outbox WHERE id = r.id)));
  DELETE FROM ticket_replaced;
  INSERT INTO ticket_counts (effect_type, status, n) SELECT NEW.effect_type, NEW.status, 1 WHERE NEW.status NOT IN ('pending', 'processing')
    ON CONFLICT (effect_type, status) DO UPDATE SET n = n + 1;
END;

ALTER TABLE letterhead RENAME TO letterhead_before;
CREATE TABLE letterhead (
  id        INTEGER NOT NULL PRIMARY KEY CONSTRAINT letterhead_one CHECK (id = 1),
  name      TEXT    NOT NULL,
  note      TEXT    NOT NULL, -- lines below the name, such as the address
  language  TEXT    NOT NULL, -- a BCP 47 tag; '' follows the console
  paper     TEXT    NOT NULL CONSTRAINT letterhead_paper CHECK (paper IN ('page', '80', '58')),
  logo      BLOB,
  tax_id    TEXT    NOT NULL DEFAULT ''
) STRICT;
INSERT INTO letterhead (id, name, note, language, paper, logo) SELECT id, name, note, language, paper, logo FROM letterhead_before;
DROP TABLE letterhead_before;
