-- The limit of customers who are added at a till, and the goods that have nothing to scan.

ALTER TABLE till_settings ADD COLUMN new_customer_limit TEXT NOT NULL DEFAULT '0';

CREATE INDEX articles_unlabelled ON articles (department, name_fold)
  WHERE archived < 1 AND barcodes = '[]' AND (length(sku) < 8 OR ltrim(sku, '0123456789') <> '');
