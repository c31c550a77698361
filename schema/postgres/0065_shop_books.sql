-- The sources whose shop keeps books of its orders' refunds, and is to learn of money that goes back by hand.

CREATE TABLE shop_books (
  source     text COLLATE "C" NOT NULL PRIMARY KEY,
  record_url text COLLATE "C" NOT NULL
);
