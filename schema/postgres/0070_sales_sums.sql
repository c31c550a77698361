-- The step of a file explains the tables and their spans.

CREATE TABLE sales_cursor (
  id          bigint NOT NULL PRIMARY KEY CONSTRAINT sales_cursor_one CHECK (id = 1),
  last_entry  bigint NOT NULL,
  writes      bigint NOT NULL
);

CREATE TABLE sales_sums (
  topic    text COLLATE "C" NOT NULL,
  span     bigint NOT NULL,
  quarter  bigint NOT NULL,
  part     bigint NOT NULL,
  size     bigint NOT NULL,
  sums     text COLLATE "C" NOT NULL,
  PRIMARY KEY (topic, span, quarter, part)
);

CREATE TABLE sales_due (
  number  bigint NOT NULL PRIMARY KEY,
  marks   bigint NOT NULL
);
INSERT INTO sales_due (number, marks) SELECT o.rowid, 1 FROM orders AS o
WHERE EXISTS (SELECT 1 FROM articles) AND NOT EXISTS (SELECT 1 FROM events AS e WHERE e.event_id = o.event_id AND e.source = '(till)');

CREATE TABLE sales_of_orders (
  number  bigint NOT NULL PRIMARY KEY,
  sums    text COLLATE "C" NOT NULL
);

CREATE TABLE till_exceptions (
  who   text COLLATE "C" NOT NULL,
  kind  text COLLATE "C" NOT NULL,
  at    bigint NOT NULL,
  seq   bigint NOT NULL,
  PRIMARY KEY (who, kind, at, seq)
);

CREATE TABLE former_articles (
  article         text COLLATE "C" NOT NULL,
  last_order      bigint NOT NULL,
  cost            text COLLATE "C" NOT NULL,
  department      text COLLATE "C" NOT NULL,
  tax_rate        text COLLATE "C" NOT NULL,
  first_tax_rate  text COLLATE "C" NOT NULL,
  PRIMARY KEY (article, last_order)
);

CREATE FUNCTION keep_former_article() RETURNS trigger LANGUAGE plpgsql SET search_path FROM CURRENT AS $$
BEGIN
  INSERT INTO former_articles (article, last_order, cost, department, tax_rate, first_tax_rate)
  SELECT OLD.id, seq, OLD.cost, OLD.department, OLD.tax_rate, OLD.first_tax_rate FROM orders ORDER BY rowid DESC LIMIT 1
  ON CONFLICT DO NOTHING;
  RETURN NULL;
END $$;
CREATE TRIGGER articles_former AFTER UPDATE OF cost, department, tax_rate, first_tax_rate ON articles FOR EACH ROW
WHEN (OLD.cost <> NEW.cost OR OLD.department <> NEW.department OR OLD.tax_rate <> NEW.tax_rate OR OLD.first_tax_rate <> NEW.first_tax_rate)
EXECUTE FUNCTION keep_former_article();
CREATE TRIGGER articles_former_code AFTER DELETE ON articles FOR EACH ROW EXECUTE FUNCTION keep_former_article();

INSERT INTO index_totals (span, quarter, source, currency, kind, n, high, low)
SELECT s.span, j.at / 900000 / s.span * s.span, t.source, j.currency, 'collected', sum(t.sign), 0, sum(t.sign * CAST(round(CAST(j.total AS NUMERIC) * 10000) AS BIGINT))
FROM till_journal AS j, (SELECT 1 AS span UNION ALL SELECT 16 UNION ALL SELECT 1024) AS s, (SELECT '' AS source, -1 AS sign UNION ALL SELECT '(till)', 1) AS t
WHERE j.kind = 'payment' AND EXISTS (SELECT 1 FROM credit_entries WHERE entry_key = 'payment:' || j.series || '-P' || j.n)
  AND NOT EXISTS (SELECT 1 FROM credit_entries WHERE entry_key = 'undo:payment:' || j.series || '-P' || j.n)
  AND NOT EXISTS (SELECT 1 FROM till_journal AS u WHERE u.kind = 'unpayment' AND u.act_id = j.series || '-P' || j.n)
GROUP BY 1, 2, 3, 4
ON CONFLICT (span, quarter, source, currency, kind) DO UPDATE SET n = index_totals.n + excluded.n, low = index_totals.low + excluded.low;
