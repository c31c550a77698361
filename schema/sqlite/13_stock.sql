-- The catalogue of articles, their stock, and the matching of order lines to articles.

-- The articles, each with its current stock level.
CREATE TABLE articles (
  sku             TEXT    NOT NULL PRIMARY KEY CONSTRAINT articles_sku CHECK (sku <> ''), -- its current code
  sku_key         TEXT    NOT NULL,              -- normalised for comparison with a scanned or typed code
  name            TEXT    NOT NULL CONSTRAINT articles_name CHECK (name <> ''),
  name_fold       TEXT    NOT NULL,
  barcodes        TEXT    NOT NULL,              -- JSON
  unit            TEXT    NOT NULL CONSTRAINT articles_unit CHECK (unit IN ('piece', 'kilo')),
  price           TEXT    NOT NULL,              -- with tax; '' if it is asked for at each sale
  currency        TEXT    NOT NULL,
  tax_rate        TEXT    NOT NULL,              -- per cent
  minimum         TEXT    NOT NULL,              -- the stock level that counts as low; '' for none
  archived        INTEGER NOT NULL,
  stock           TEXT    NOT NULL,              -- the sum of its stock_moves
  low             INTEGER NOT NULL,              -- 1: stock is below 0, or not above the minimum
  counted_seq     INTEGER NOT NULL,              -- its last count includes all that had left the shelf up to this number
  id              TEXT    NOT NULL DEFAULT '',   -- never changes: its first code, unless that is another article's id
  former_codes    TEXT    NOT NULL DEFAULT '[]', -- JSON
  added_seq       INTEGER NOT NULL DEFAULT 0,    -- what left the shelf before this number does not affect its stock
  cost            TEXT    NOT NULL DEFAULT '',   -- of one unit, without tax; '' for none
  department      TEXT    NOT NULL DEFAULT '',
  untracked       INTEGER NOT NULL DEFAULT 0,    -- 1: nothing moves its stock, and it is never low
  first_tax_rate  TEXT    NOT NULL DEFAULT '0'   -- per cent; a further tax, on which tax_rate is due too
) STRICT, WITHOUT ROWID;

-- Finds an article by a scanned or typed SKU.
CREATE INDEX articles_by_key ON articles (sku_key);

-- Lists and searches articles by name.
CREATE INDEX articles_by_name ON articles (name_fold, archived);

-- The articles that are low on stock.
CREATE INDEX articles_low ON articles (name_fold) WHERE low = 1;

-- Finds an article by its permanent id.
CREATE UNIQUE INDEX articles_by_id ON articles (id);

-- The departments and their articles.
CREATE INDEX articles_by_department ON articles (archived, department, name_fold, sku) WHERE department <> '';

-- The articles that have no barcode to scan, for the till. A query must repeat the condition word for word.
CREATE INDEX articles_unlabelled ON articles (department, name_fold)
  WHERE archived < 1 AND barcodes = '[]' AND (length(sku) < 8 OR ltrim(sku, '0123456789') <> '');

-- Saves the old cost, department and tax rates in former_articles, for the orders so far.
CREATE TRIGGER articles_former AFTER UPDATE OF cost, department, tax_rate, first_tax_rate ON articles
WHEN OLD.cost <> NEW.cost
  OR OLD.department <> NEW.department
  OR OLD.tax_rate <> NEW.tax_rate
  OR OLD.first_tax_rate <> NEW.first_tax_rate
BEGIN
  INSERT INTO former_articles (article, last_order, cost, department, tax_rate, first_tax_rate)
  SELECT OLD.id, o.seq, OLD.cost, OLD.department, OLD.tax_rate, OLD.first_tax_rate
  FROM orders AS o
  WHERE o.rowid = (SELECT max(rowid) FROM orders)
    AND NOT EXISTS (SELECT 1 FROM former_articles WHERE article = OLD.id AND last_order = o.seq);
END;

-- Saves them on deletion too: an article that gets a new code is deleted and added again, perhaps with another cost.
CREATE TRIGGER articles_former_code AFTER DELETE ON articles
BEGIN
  INSERT INTO former_articles (article, last_order, cost, department, tax_rate, first_tax_rate)
  SELECT OLD.id, o.seq, OLD.cost, OLD.department, OLD.tax_rate, OLD.first_tax_rate
  FROM orders AS o
  WHERE o.rowid = (SELECT max(rowid) FROM orders)
    AND NOT EXISTS (SELECT 1 FROM former_articles WHERE article = OLD.id AND last_order = o.seq);
END;

-- Finds articles by a barcode or a former code. Two may share a normalised code, as 10016 and the EAN-8 00010016 do.
CREATE TABLE article_codes (
  code  TEXT NOT NULL, -- in upper case, and without the zeros before a long number
  sku   TEXT NOT NULL,
  PRIMARY KEY (code, sku)
) STRICT, WITHOUT ROWID;

-- Vendors' ids of articles. Two shops of one vendor may use the same id, so each source has its own rows.
CREATE TABLE article_ids (
  vendor     TEXT    NOT NULL,
  vendor_id  TEXT    NOT NULL,
  source     TEXT    NOT NULL, -- whose order it was learnt from; '' for an import
  article    TEXT    NOT NULL, -- articles.id
  seq        INTEGER NOT NULL,
  PRIMARY KEY (vendor, vendor_id, source)
) STRICT, WITHOUT ROWID;

-- The vendors' ids of an article.
CREATE INDEX article_ids_of ON article_ids (article);

-- An article's earlier values. With them, reports give a web order the cost of its time, and the order need not store it.
CREATE TABLE former_articles (
  article         TEXT    NOT NULL, -- articles.id
  last_order      INTEGER NOT NULL, -- the values apply to orders up to this seq
  cost            TEXT    NOT NULL,
  department      TEXT    NOT NULL,
  tax_rate        TEXT    NOT NULL,
  first_tax_rate  TEXT    NOT NULL,
  PRIMARY KEY (article, last_order)
) STRICT, WITHOUT ROWID;

-- Every change of stock.
CREATE TABLE stock_moves (
  seq        INTEGER NOT NULL PRIMARY KEY,
  move_key   TEXT    NOT NULL CONSTRAINT stock_moves_once UNIQUE, -- a ticket's key, or the id of a person's act
  sku        TEXT    NOT NULL,            -- articles.id, which may differ from the current code
  kind       TEXT    NOT NULL CONSTRAINT stock_moves_kind CHECK (kind IN ('received', 'sold', 'returned', 'counted', 'lost')),
  quantity   TEXT    NOT NULL,            -- as it was given
  change     TEXT    NOT NULL,            -- of the stock level, signed
  cause_seq  INTEGER NOT NULL,            -- when it happened on the shelf; a ticket may be carried out much later
  order_id   TEXT    NOT NULL,
  note       TEXT    NOT NULL,
  who        TEXT    NOT NULL,
  at         INTEGER NOT NULL,
  cost       TEXT    NOT NULL DEFAULT '', -- of received goods, without tax; '' for none
  price      TEXT    NOT NULL DEFAULT '', -- the new price that came with them; '' for none
  adds_to    INTEGER NOT NULL DEFAULT 0,  -- of a further part of a count: the seq of the first part
  corrects   INTEGER NOT NULL DEFAULT 0   -- of a correction: the seq of the move; quantity is then the difference to that one's
) STRICT;

-- The history of an article.
CREATE INDEX stock_moves_sku ON stock_moves (sku, seq);

-- A stock move is never deleted.
CREATE TRIGGER stock_moves_no_delete BEFORE DELETE ON stock_moves
BEGIN
  SELECT RAISE(ABORT, 'stock_moves is append-only');
END;

-- A stock move never changes.
CREATE TRIGGER stock_moves_no_update BEFORE UPDATE ON stock_moves
BEGIN
  SELECT RAISE(ABORT, 'stock_moves is append-only');
END;

-- Each row begins a new cost of an article, and keeps the one that it ends. So adding an article writes no row: its first
-- cost has the seq 0, and its present one stands in articles.
CREATE TABLE article_costs (
  article                TEXT    NOT NULL, -- articles.id
  seq                    INTEGER NOT NULL, -- orders and moves from this number on take the new cost
  source                 TEXT    NOT NULL, -- delivery, edit, import or tax; '' if that was not recorded
  who                    TEXT    NOT NULL,
  at                     INTEGER NOT NULL,
  former_cost            TEXT    NOT NULL, -- without tax; '' for none
  former_currency        TEXT    NOT NULL,
  former_tax_rate        TEXT    NOT NULL,
  former_first_tax_rate  TEXT    NOT NULL,
  PRIMARY KEY (article, seq)
) STRICT, WITHOUT ROWID;

-- The corrections of mistyped costs. The newest one of a cost counts for all that has taken that cost.
CREATE TABLE cost_corrections (
  seq       INTEGER NOT NULL PRIMARY KEY, -- till_journal.seq
  article   TEXT    NOT NULL,
  cost_seq  INTEGER NOT NULL,             -- article_costs.seq, or 0
  was       TEXT    NOT NULL,
  cost      TEXT    NOT NULL,
  reason    TEXT    NOT NULL,
  who       TEXT    NOT NULL,
  at        INTEGER NOT NULL
) STRICT;

-- The corrections of one cost, in order.
CREATE INDEX cost_corrections_of ON cost_corrections (article, cost_seq, seq);

-- What losses and counts have taken from the stock or added to it, so that a report reads no sold moves. A difference is
-- the sum of the rows with one origin. Later rows come from a ticket that was waiting, a second part, a recount or a correction.
CREATE TABLE stock_differences (
  move      INTEGER NOT NULL, -- the stock move that made this row
  concerns  INTEGER NOT NULL, -- the move whose difference it changes; the same for a loss or a count itself
  origin    INTEGER NOT NULL, -- the loss, or the count's first part; the columns below, but for change, are of its moment
  article   TEXT    NOT NULL,
  kind      TEXT    NOT NULL CONSTRAINT stock_differences_kind CHECK (kind IN ('lost', 'counted', 'first_count')),
  change    TEXT    NOT NULL, -- of the stock level, signed
  cost      TEXT    NOT NULL, -- of one unit, without tax; '' for none
  cost_seq  INTEGER NOT NULL, -- as in cost_corrections
  currency  TEXT    NOT NULL,
  at        INTEGER NOT NULL,
  PRIMARY KEY (move, concerns)
) STRICT, WITHOUT ROWID;

-- The differences of a period.
CREATE INDEX stock_differences_at ON stock_differences (at) WHERE change <> '0';

-- Order lines that named no known article. One row stands for all lines of a source with the same SKU and vendor's id.
CREATE TABLE unmatched_lines (
  id         TEXT    NOT NULL PRIMARY KEY, -- a digest of what those lines share
  source     TEXT    NOT NULL,
  vendor     TEXT    NOT NULL,
  vendor_id  TEXT    NOT NULL,
  sku        TEXT    NOT NULL,
  sku_key    TEXT    NOT NULL,             -- normalised like articles.sku_key
  name       TEXT    NOT NULL,
  order_id   TEXT    NOT NULL,             -- the newest order, which gave the name
  state      TEXT    NOT NULL CONSTRAINT unmatched_lines_state CHECK (state IN ('open', 'matched', 'no_stock')),
  article    TEXT    NOT NULL              -- the match, or ''
             CONSTRAINT unmatched_lines_article CHECK ((article <> '') = (state = 'matched')),
  sold       TEXT    NOT NULL,             -- with returned: the sums of its missed_moves
  returned   TEXT    NOT NULL,
  first_at   INTEGER NOT NULL,
  seq        INTEGER NOT NULL
) STRICT, WITHOUT ROWID;

-- Lists the lines in a state.
CREATE INDEX unmatched_lines_by_state ON unmatched_lines (state, seq);

-- Finds the lines with a code.
CREATE INDEX unmatched_lines_by_key ON unmatched_lines (sku_key);

-- Finds the lines with a vendor's id.
CREATE INDEX unmatched_lines_by_id ON unmatched_lines (vendor_id);

-- Finds the lines that have their name from an order, in order to erase it.
CREATE INDEX unmatched_lines_by_order ON unmatched_lines (order_id);

-- The done tickets of unmatched lines. A match transfers them to stock_moves.
CREATE TABLE missed_moves (
  move_key   TEXT    NOT NULL PRIMARY KEY,
  line       TEXT    NOT NULL, -- unmatched_lines.id
  kind       TEXT    NOT NULL CONSTRAINT missed_moves_kind CHECK (kind IN ('sold', 'returned')),
  quantity   TEXT    NOT NULL,
  cause_seq  INTEGER NOT NULL,
  order_id   TEXT    NOT NULL
) STRICT, WITHOUT ROWID;

-- A line's moves in the order in which they happened.
CREATE INDEX missed_moves_of ON missed_moves (line, cause_seq);

-- The orders whose stock is to be checked again when one of their tickets is done.
CREATE TABLE stock_waits (
  order_id  TEXT NOT NULL PRIMARY KEY
) STRICT, WITHOUT ROWID;
