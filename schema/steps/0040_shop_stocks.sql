-- The sources whose shop takes the stock of its own orders, with the addresses of the targets that are that very shop.
-- An address counts while a real target has it.
CREATE TABLE shop_stocks (
  source        TEXT NOT NULL PRIMARY KEY,
  inventory_url TEXT NOT NULL,
  release_url   TEXT NOT NULL,
  refund_url    TEXT NOT NULL -- only of a target whose refunds put stock back
) STRICT, WITHOUT ROWID;

-- A movement of stock that the order's own shop has made. The wider CHECK touches no row, so only its text changes.
PRAGMA writable_schema = ON;
UPDATE sqlite_schema SET sql = replace(sql, 'how = ''by hand''', 'how = ''by hand'' OR how = ''shop''') WHERE type = 'table' AND name = 'ledger';
PRAGMA writable_schema = RESET;
