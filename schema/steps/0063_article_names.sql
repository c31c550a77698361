-- An article has several names, and the lines of orders that name none wait for a match.

-- The id never changes, and stock_moves.sku holds it. It is the article's first code, unless that is another's id.
ALTER TABLE articles ADD COLUMN id TEXT NOT NULL DEFAULT '';
ALTER TABLE articles ADD COLUMN former_codes TEXT NOT NULL DEFAULT '[]'; -- JSON; article_codes has them as it has the barcodes
ALTER TABLE articles ADD COLUMN added_seq INTEGER NOT NULL DEFAULT 0;    -- what had left the shelf before is not in its stock
UPDATE articles SET id = sku;
CREATE UNIQUE INDEX articles_by_id ON articles (id);

DROP VIEW stock_moves_v;
CREATE VIEW stock_moves_v AS SELECT seq, move_key, CAST(coalesce((SELECT a.sku FROM articles AS a WHERE a.id = m.sku), m.sku) AS TEXT) AS sku, kind, quantity, change,
  order_id, note, who, strftime('%Y-%m-%dT%H:%M:%fZ', at / 1000.0, 'unixepoch') AS at FROM stock_moves AS m;

-- The source's preset without its version; '' for a mapping of one's own, whose ids of articles mean nothing here.
ALTER TABLE shop_stocks ADD COLUMN vendor TEXT NOT NULL DEFAULT '';

-- Two shops of one vendor may use the same id, so each source has its own rows.
CREATE TABLE article_ids (
  vendor     TEXT    NOT NULL,
  vendor_id  TEXT    NOT NULL,
  source     TEXT    NOT NULL, -- whose order has taught it; '' for an import
  article    TEXT    NOT NULL, -- articles.id
  seq        INTEGER NOT NULL,
  PRIMARY KEY (vendor, vendor_id, source)
) STRICT, WITHOUT ROWID;
CREATE INDEX article_ids_of ON article_ids (article);

-- One row stands for all lines of a source with the same SKU and id.
CREATE TABLE unmatched_lines (
  id         TEXT    NOT NULL PRIMARY KEY, -- a digest of those
  source     TEXT    NOT NULL,
  vendor     TEXT    NOT NULL,
  vendor_id  TEXT    NOT NULL,
  sku        TEXT    NOT NULL,
  sku_key    TEXT    NOT NULL, -- as codes are compared
  name       TEXT    NOT NULL,
  order_id   TEXT    NOT NULL, -- the newest, which gave the name
  state      TEXT    NOT NULL CONSTRAINT unmatched_lines_state CHECK (state IN ('open', 'matched', 'no_stock')),
  article    TEXT    NOT NULL CONSTRAINT unmatched_lines_article CHECK ((article <> '') = (state = 'matched')),
  sold       TEXT    NOT NULL, -- the sums of its missed_moves
  returned   TEXT    NOT NULL,
  first_at   INTEGER NOT NULL,
  seq        INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
CREATE INDEX unmatched_lines_by_state ON unmatched_lines (state, seq);
CREATE INDEX unmatched_lines_by_key   ON unmatched_lines (sku_key);
CREATE INDEX unmatched_lines_by_id    ON unmatched_lines (vendor_id);
CREATE INDEX unmatched_lines_by_order ON unmatched_lines (order_id);

-- The done tickets of such lines. A match moves them to stock_moves.
CREATE TABLE missed_moves (
  move_key   TEXT    NOT NULL PRIMARY KEY,
  line       TEXT    NOT NULL, -- unmatched_lines.id
  kind       TEXT    NOT NULL CONSTRAINT missed_moves_kind CHECK (kind IN ('sold', 'returned')),
  quantity   TEXT    NOT NULL,
  cause_seq  INTEGER NOT NULL,
  order_id   TEXT    NOT NULL
) STRICT, WITHOUT ROWID;
CREATE INDEX missed_moves_of ON missed_moves (line, cause_seq);
