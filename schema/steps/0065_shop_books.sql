-- The sources whose shop keeps books of its orders' refunds, and is to learn of money that goes back by hand.
CREATE TABLE shop_books (
  source     TEXT NOT NULL PRIMARY KEY,
  record_url TEXT NOT NULL -- of the refund target that records such money there, or ''; it counts while a real target has it
) STRICT, WITHOUT ROWID;
