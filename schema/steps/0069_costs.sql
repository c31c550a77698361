-- An article has a cost and a department, may have no stock kept, and may bear two taxes.

ALTER TABLE articles ADD COLUMN cost TEXT NOT NULL DEFAULT '';            -- of one unit, without tax; '' for none
ALTER TABLE articles ADD COLUMN department TEXT NOT NULL DEFAULT '';
ALTER TABLE articles ADD COLUMN untracked INTEGER NOT NULL DEFAULT 0;     -- 1: nothing moves its stock, and it is never low
ALTER TABLE articles ADD COLUMN first_tax_rate TEXT NOT NULL DEFAULT '0'; -- per cent; tax_rate is due on this tax too
CREATE INDEX articles_by_department ON articles (archived, department, name_fold, sku) WHERE department <> '';

DROP VIEW articles_v;
CREATE VIEW articles_v AS SELECT sku, name, barcodes, unit, price, currency, tax_rate, minimum, archived, stock, cost, department, untracked, first_tax_rate FROM articles;

-- How the shop types costs; '' until it has said.
ALTER TABLE till_settings ADD COLUMN costs TEXT NOT NULL DEFAULT '' CONSTRAINT till_settings_costs CHECK (costs IN ('', 'with tax', 'without tax'));

-- The cost without tax and the new price that came with a receipt of goods; '' for none.
ALTER TABLE stock_moves ADD COLUMN cost TEXT NOT NULL DEFAULT '';
ALTER TABLE stock_moves ADD COLUMN price TEXT NOT NULL DEFAULT '';

-- The keys of two articles' codes may be the same, as those of 10016 and of the EAN-8 00010016 are.
ALTER TABLE article_codes RENAME TO article_codes_before;
CREATE TABLE article_codes (
  code  TEXT NOT NULL, -- a barcode or a former code, in upper case and without the zeros before a long number
  sku   TEXT NOT NULL,
  PRIMARY KEY (code, sku)
) STRICT, WITHOUT ROWID;
INSERT INTO article_codes (code, sku) SELECT code, sku FROM article_codes_before;
DROP TABLE article_codes_before;
