-- Stock follows an order's changes at its shop from this time on. People have seen to the earlier ones.
ALTER TABLE shop_stocks ADD COLUMN followed_since INTEGER NOT NULL DEFAULT 0;
INSERT INTO shop_stocks (source, inventory_url, release_url, refund_url) SELECT name, '', '', '' FROM sources WHERE name NOT IN (SELECT source FROM shop_stocks);
UPDATE shop_stocks SET followed_since = CAST(strftime('%s', 'now') AS INTEGER) * 1000;

-- The orders whose stock is to be looked at again when one of their tickets is done.
CREATE TABLE stock_waits (
  order_id TEXT NOT NULL PRIMARY KEY
) STRICT, WITHOUT ROWID;

-- A movement of an article of which the target keeps no stock. The wider CHECK touches no row, so only its text changes.
PRAGMA writable_schema = ON;
UPDATE sqlite_schema SET sql = replace(sql, 'how = ''shop''', 'how = ''shop'' OR how = ''unkept''') WHERE type = 'table' AND name = 'ledger';
PRAGMA writable_schema = RESET;
