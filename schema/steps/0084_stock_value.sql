-- Stock in money: the history of costs, their corrections, and the differences of losses and counts.

ALTER TABLE stock_moves ADD COLUMN adds_to INTEGER NOT NULL DEFAULT 0;
ALTER TABLE stock_moves ADD COLUMN corrects INTEGER NOT NULL DEFAULT 0;
ALTER TABLE sales_cursor ADD COLUMN swept_entry INTEGER NOT NULL DEFAULT 0;
ALTER TABLE sales_cursor ADD COLUMN swept_order INTEGER NOT NULL DEFAULT 0;

CREATE TABLE article_costs (
  article                TEXT    NOT NULL,
  seq                    INTEGER NOT NULL,
  source                 TEXT    NOT NULL,
  who                    TEXT    NOT NULL,
  at                     INTEGER NOT NULL,
  former_cost            TEXT    NOT NULL,
  former_currency        TEXT    NOT NULL,
  former_tax_rate        TEXT    NOT NULL,
  former_first_tax_rate  TEXT    NOT NULL,
  PRIMARY KEY (article, seq)
) STRICT, WITHOUT ROWID;

CREATE TABLE cost_corrections (
  seq       INTEGER NOT NULL PRIMARY KEY,
  article   TEXT    NOT NULL,
  cost_seq  INTEGER NOT NULL,
  was       TEXT    NOT NULL,
  cost      TEXT    NOT NULL,
  reason    TEXT    NOT NULL,
  who       TEXT    NOT NULL,
  at        INTEGER NOT NULL
) STRICT;

CREATE INDEX cost_corrections_of ON cost_corrections (article, cost_seq, seq);

CREATE TABLE stock_differences (
  move      INTEGER NOT NULL,
  concerns  INTEGER NOT NULL,
  origin    INTEGER NOT NULL,
  article   TEXT    NOT NULL,
  kind      TEXT    NOT NULL CONSTRAINT stock_differences_kind CHECK (kind IN ('lost', 'counted', 'first_count')),
  change    TEXT    NOT NULL,
  cost      TEXT    NOT NULL,
  cost_seq  INTEGER NOT NULL,
  currency  TEXT    NOT NULL,
  at        INTEGER NOT NULL,
  PRIMARY KEY (move, concerns)
) STRICT, WITHOUT ROWID;

CREATE INDEX stock_differences_at ON stock_differences (at) WHERE change <> '0';

-- A present cost began after the last order that took another.
INSERT INTO article_costs (article, seq, source, who, at, former_cost, former_currency, former_tax_rate, former_first_tax_rate)
SELECT a.id, max(f.last_order) + 1, '', '', 0, '', a.currency, '0', '0'
FROM former_articles AS f JOIN articles AS a ON a.id = f.article WHERE f.cost <> a.cost GROUP BY a.id, a.currency;

-- Earlier losses and counts did not keep their cost.
INSERT INTO stock_differences (move, concerns, origin, article, kind, change, cost, cost_seq, currency, at)
SELECT m.seq, m.seq, m.seq, m.sku,
  CASE WHEN m.kind = 'lost' OR EXISTS (SELECT 1 FROM stock_moves AS c WHERE c.sku = m.sku AND c.seq < m.seq AND c.kind = 'counted')
    THEN m.kind ELSE 'first_count' END,
  m.change, '', 0, coalesce((SELECT a.currency FROM articles AS a WHERE a.id = m.sku), ''), m.at
FROM stock_moves AS m WHERE m.kind IN ('lost', 'counted') AND m.order_id = '' AND m.move_key NOT LIKE 'first count:%';

-- A ticket that was set off belongs to the first count that has included its goods.
INSERT INTO stock_differences (move, concerns, origin, article, kind, change, cost, cost_seq, currency, at)
SELECT m.seq, d.move, d.origin, d.article, d.kind, m.change, '', 0, d.currency, d.at
FROM stock_moves AS m CROSS JOIN stock_differences AS d
WHERE m.kind = 'counted' AND m.order_id <> '' AND d.move = (SELECT c.seq FROM stock_moves AS c
  WHERE c.sku = m.sku AND c.seq > m.cause_seq AND c.cause_seq >= m.cause_seq AND c.kind = 'counted' AND c.order_id = '' ORDER BY c.seq LIMIT 1);
