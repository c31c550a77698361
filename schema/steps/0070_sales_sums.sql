-- The sums from which the reports are read. All but former_articles follow from other rows, and can be made anew.

CREATE TABLE sales_cursor (
  id          INTEGER NOT NULL PRIMARY KEY CONSTRAINT sales_cursor_one CHECK (id = 1),
  last_entry  INTEGER NOT NULL, -- the sums have till_journal up to this seq
  writes      INTEGER NOT NULL  -- counts their changes, so that two processes don't add the same set
) STRICT;

-- The sums of a span are those of all its parts. It has a rowid, since a long row in a key would slow every seek.
CREATE TABLE sales_sums (
  topic    TEXT    NOT NULL, -- 'articles' or 'people'
  span     INTEGER NOT NULL, -- in quarters of an hour; 0 is a calendar month of UTC
  quarter  INTEGER NOT NULL, -- its first
  part     INTEGER NOT NULL,
  size     INTEGER NOT NULL, -- how many lines sums has
  sums     TEXT    NOT NULL,
  PRIMARY KEY (topic, span, quarter, part)
) STRICT;

-- The web orders that the sums lack, or have as they once were.
CREATE TABLE sales_due (
  number  INTEGER NOT NULL PRIMARY KEY, -- the rowid in orders
  marks   INTEGER NOT NULL              -- rises if it changes again while it is summed
) STRICT;
INSERT INTO sales_due (number, marks) SELECT o.rowid, 1 FROM orders AS o
WHERE EXISTS (SELECT 1 FROM articles) AND NOT EXISTS (SELECT 1 FROM events AS e WHERE e.event_id = o.event_id AND e.source = '(till)');

-- What the sums have of a web order, so that a change can take it out again.
CREATE TABLE sales_of_orders (
  number  INTEGER NOT NULL PRIMARY KEY,
  sums    TEXT    NOT NULL -- JSON
) STRICT;

-- The entries of till_journal that have a discount, a changed price or the like.
CREATE TABLE till_exceptions (
  who   TEXT    NOT NULL,
  kind  TEXT    NOT NULL,
  at    INTEGER NOT NULL,
  seq   INTEGER NOT NULL,
  PRIMARY KEY (who, kind, at, seq)
) STRICT, WITHOUT ROWID;

-- What an article was for the orders up to a sequence number. So a web order has the cost of its moment, and writes nothing for it.
CREATE TABLE former_articles (
  article         TEXT    NOT NULL, -- articles.id
  last_order      INTEGER NOT NULL, -- the seq of the newest order at the change
  cost            TEXT    NOT NULL,
  department      TEXT    NOT NULL,
  tax_rate        TEXT    NOT NULL,
  first_tax_rate  TEXT    NOT NULL,
  PRIMARY KEY (article, last_order)
) STRICT, WITHOUT ROWID;

CREATE TRIGGER articles_former AFTER UPDATE OF cost, department, tax_rate, first_tax_rate ON articles
WHEN OLD.cost <> NEW.cost OR OLD.department <> NEW.department OR OLD.tax_rate <> NEW.tax_rate OR OLD.first_tax_rate <> NEW.first_tax_rate
BEGIN
  INSERT INTO former_articles (article, last_order, cost, department, tax_rate, first_tax_rate)
  SELECT OLD.id, o.seq, OLD.cost, OLD.department, OLD.tax_rate, OLD.first_tax_rate FROM orders AS o
  WHERE o.rowid = (SELECT max(rowid) FROM orders) AND NOT EXISTS (SELECT 1 FROM former_articles WHERE article = OLD.id AND last_order = o.seq);
END;

-- An article that gets a new code is deleted and added again, perhaps with another cost.
CREATE TRIGGER articles_former_code AFTER DELETE ON articles
BEGIN
  INSERT INTO former_articles (article, last_order, cost, department, tax_rate, first_tax_rate)
  SELECT OLD.id, o.seq, OLD.cost, OLD.department, OLD.tax_rate, OLD.first_tax_rate FROM orders AS o
  WHERE o.rowid = (SELECT max(rowid) FROM orders) AND NOT EXISTS (SELECT 1 FROM former_articles WHERE article = OLD.id AND last_order = o.seq);
END;

-- The payments of debt that a till has taken move from the totals without a source to those of the till. Those of a forgotten
-- customer stay, since nothing says any more whether they were taken back.
INSERT INTO index_totals (span, quarter, source, currency, kind, n, high, low)
SELECT s.span, j.at / 900000 / s.span * s.span, t.source, j.currency, 'collected', sum(t.sign), 0, sum(t.sign * CAST(round(CAST(j.total AS NUMERIC) * 10000) AS BIGINT))
FROM till_journal AS j, (SELECT 1 AS span UNION ALL SELECT 16 UNION ALL SELECT 1024) AS s, (SELECT '' AS source, -1 AS sign UNION ALL SELECT '(till)', 1) AS t
WHERE j.kind = 'payment' AND EXISTS (SELECT 1 FROM credit_entries WHERE entry_key = 'payment:' || j.series || '-P' || j.n)
  AND NOT EXISTS (SELECT 1 FROM credit_entries WHERE entry_key = 'undo:payment:' || j.series || '-P' || j.n)
  AND NOT EXISTS (SELECT 1 FROM till_journal AS u WHERE u.kind = 'unpayment' AND u.act_id = j.series || '-P' || j.n)
GROUP BY 1, 2, 3, 4
ON CONFLICT (span, quarter, source, currency, kind) DO UPDATE SET n = index_totals.n + excluded.n, low = index_totals.low + excluded.low;
