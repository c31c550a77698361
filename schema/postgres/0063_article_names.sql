-- The step of a file explains the tables and the columns.

ALTER TABLE articles ADD COLUMN id text COLLATE "C" NOT NULL DEFAULT '';
ALTER TABLE articles ADD COLUMN former_codes text COLLATE "C" NOT NULL DEFAULT '[]';
ALTER TABLE articles ADD COLUMN added_seq bigint NOT NULL DEFAULT 0;
UPDATE articles SET id = sku;
CREATE UNIQUE INDEX articles_by_id ON articles (id);

CREATE OR REPLACE VIEW stock_moves_v AS SELECT seq, move_key, coalesce((SELECT a.sku FROM articles AS a WHERE a.id = m.sku), m.sku) AS sku, kind, quantity, change,
  order_id, note, who, iso_time(at) AS at FROM stock_moves AS m;

ALTER TABLE shop_stocks ADD COLUMN vendor text COLLATE "C" NOT NULL DEFAULT '';

CREATE TABLE article_ids (
  vendor     text COLLATE "C" NOT NULL,
  vendor_id  text COLLATE "C" NOT NULL,
  source     text COLLATE "C" NOT NULL,
  article    text COLLATE "C" NOT NULL,
  seq        bigint NOT NULL,
  PRIMARY KEY (vendor, vendor_id, source)
);
CREATE INDEX article_ids_of ON article_ids (article);

CREATE TABLE unmatched_lines (
  id         text COLLATE "C" NOT NULL PRIMARY KEY,
  source     text COLLATE "C" NOT NULL,
  vendor     text COLLATE "C" NOT NULL,
  vendor_id  text COLLATE "C" NOT NULL,
  sku        text COLLATE "C" NOT NULL,
  sku_key    text COLLATE "C" NOT NULL,
  name       text COLLATE "C" NOT NULL,
  order_id   text COLLATE "C" NOT NULL,
  state      text COLLATE "C" NOT NULL CONSTRAINT unmatched_lines_state CHECK (state IN ('open', 'matched', 'no_stock')),
  article    text COLLATE "C" NOT NULL CONSTRAINT unmatched_lines_article CHECK ((article <> '') = (state = 'matched')),
  sold       text COLLATE "C" NOT NULL,
  returned   text COLLATE "C" NOT NULL,
  first_at   bigint NOT NULL,
  seq        bigint NOT NULL
);
CREATE INDEX unmatched_lines_by_state ON unmatched_lines (state, seq);
CREATE INDEX unmatched_lines_by_key   ON unmatched_lines (sku_key);
CREATE INDEX unmatched_lines_by_id    ON unmatched_lines (vendor_id);
CREATE INDEX unmatched_lines_by_order ON unmatched_lines (order_id);

CREATE TABLE missed_moves (
  move_key   text COLLATE "C" NOT NULL PRIMARY KEY,
  line       text COLLATE "C" NOT NULL,
  kind       text COLLATE "C" NOT NULL CONSTRAINT missed_moves_kind CHECK (kind IN ('sold', 'returned')),
  quantity   text COLLATE "C" NOT NULL,
  cause_seq  bigint NOT NULL,
  order_id   text COLLATE "C" NOT NULL
);
CREATE INDEX missed_moves_of ON missed_moves (line, cause_seq);
