-- Stock in money: the history of costs, their corrections, and the differences of losses and counts.

ALTER TABLE stock_moves ADD COLUMN adds_to bigint NOT NULL DEFAULT 0;
ALTER TABLE stock_moves ADD COLUMN corrects bigint NOT NULL DEFAULT 0;
ALTER TABLE sales_cursor ADD COLUMN swept_entry bigint NOT NULL DEFAULT 0;
ALTER TABLE sales_cursor ADD COLUMN swept_order bigint NOT NULL DEFAULT 0;

CREATE TABLE article_costs (
  article                text COLLATE "C" NOT NULL,
  seq                    bigint NOT NULL,
  source                 text COLLATE "C" NOT NULL,
  who                    text COLLATE "C" NOT NULL,
  at                     bigint NOT NULL,
  former_cost            text COLLATE "C" NOT NULL,
  former_currency        text COLLATE "C" NOT NULL,
  former_tax_rate        text COLLATE "C" NOT NULL,
  former_first_tax_rate  text COLLATE "C" NOT NULL,
  PRIMARY KEY (article, seq)
);

CREATE TABLE cost_corrections (
  seq       bigint NOT NULL PRIMARY KEY,
  article   text COLLATE "C" NOT NULL,
  cost_seq  bigint NOT NULL,
  was       text COLLATE "C" NOT NULL,
  cost      text COLLATE "C" NOT NULL,
  reason    text COLLATE "C" NOT NULL,
  who       text COLLATE "C" NOT NULL,
  at        bigint NOT NULL
);

CREATE INDEX cost_corrections_of ON cost_corrections (article, cost_seq, seq);

CREATE TABLE stock_differences (
  move      bigint NOT NULL,
  concerns  bigint NOT NULL,
  origin    bigint NOT NULL,
  article   text COLLATE "C" NOT NULL,
  kind      text COLLATE "C" NOT NULL CONSTRAINT stock_differences_kind CHECK (kind IN ('lost', 'counted', 'first_count')),
  change    text COLLATE "C" NOT NULL,
  cost      text COLLATE "C" NOT NULL,
  cost_seq  bigint NOT NULL,
  currency  text COLLATE "C" NOT NULL,
  at        bigint NOT NULL,
  PRIMARY KEY (move, concerns)
);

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
