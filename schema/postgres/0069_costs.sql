-- The step of a file explains the columns.

ALTER TABLE articles ADD COLUMN cost text COLLATE "C" NOT NULL DEFAULT '';
ALTER TABLE articles ADD COLUMN department text COLLATE "C" NOT NULL DEFAULT '';
ALTER TABLE articles ADD COLUMN untracked bigint NOT NULL DEFAULT 0;
ALTER TABLE articles ADD COLUMN first_tax_rate text COLLATE "C" NOT NULL DEFAULT '0';
CREATE INDEX articles_by_department ON articles (archived, department, name_fold, sku) WHERE department <> '';

CREATE OR REPLACE VIEW articles_v AS SELECT sku, name, barcodes, unit, price, currency, tax_rate, minimum, archived, stock, cost, department, untracked, first_tax_rate FROM articles;

ALTER TABLE till_settings ADD COLUMN costs text COLLATE "C" NOT NULL DEFAULT '' CONSTRAINT till_settings_costs CHECK (costs IN ('', 'with tax', 'without tax'));

ALTER TABLE stock_moves ADD COLUMN cost text COLLATE "C" NOT NULL DEFAULT '';
ALTER TABLE stock_moves ADD COLUMN price text COLLATE "C" NOT NULL DEFAULT '';

ALTER TABLE article_codes DROP CONSTRAINT article_codes_pkey, ADD PRIMARY KEY (code, sku);
