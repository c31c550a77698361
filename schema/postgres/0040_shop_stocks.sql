-- The sources whose shop takes the stock of its own orders, and the movements that such a shop has made.

CREATE TABLE shop_stocks (
  source        text COLLATE "C" NOT NULL PRIMARY KEY,
  inventory_url text COLLATE "C" NOT NULL,
  release_url   text COLLATE "C" NOT NULL,
  refund_url    text COLLATE "C" NOT NULL
);

ALTER TABLE ledger DROP CONSTRAINT ledger_how, ADD CONSTRAINT ledger_how CHECK (how IN ('local', 'remote', 'by hand', 'shop'));
