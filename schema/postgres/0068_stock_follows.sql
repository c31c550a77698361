-- Stock follows an order's changes at its shop, and a target may keep no stock of an article.

ALTER TABLE shop_stocks ADD COLUMN followed_since bigint NOT NULL DEFAULT 0;
INSERT INTO shop_stocks (source, inventory_url, release_url, refund_url) SELECT name, '', '', '' FROM sources WHERE name NOT IN (SELECT source FROM shop_stocks);
UPDATE shop_stocks SET followed_since = now_ms();

CREATE TABLE stock_waits (
  order_id text COLLATE "C" NOT NULL PRIMARY KEY
);

ALTER TABLE ledger DROP CONSTRAINT ledger_how, ADD CONSTRAINT ledger_how CHECK (how IN ('local', 'remote', 'by hand', 'shop', 'unkept'));
