-- Customers with names, and accounts that are drawn down. An order without an account writes to none of these tables.

-- 1 while the shop has no money for the order, so none can go back. No CHECK: adding one would read every order.
ALTER TABLE orders ADD COLUMN unpaid INTEGER NOT NULL DEFAULT 0;

CREATE TABLE customers (
  customer_id  TEXT NOT NULL PRIMARY KEY CONSTRAINT customers_id CHECK (length(customer_id) BETWEEN 1 AND 100),
  name         TEXT NOT NULL,
  id_fold      TEXT NOT NULL,
  name_fold    TEXT NOT NULL,
  mode         TEXT NOT NULL CONSTRAINT customers_mode CHECK (mode IN ('book', 'order', 'account'))
) STRICT, WITHOUT ROWID;
CREATE INDEX customers_by_id   ON customers (id_fold);
CREATE INDEX customers_by_name ON customers (name_fold) WHERE name_fold <> '';

-- The mode of customers whose own is 'book'. Without a row it is 'order'.
CREATE TABLE credit_book (
  id    INTEGER NOT NULL PRIMARY KEY CONSTRAINT credit_book_one_row CHECK (id = 1),
  mode  TEXT    NOT NULL CONSTRAINT credit_book_mode CHECK (mode IN ('order', 'account'))
) STRICT;

-- Every change of a balance. Amounts are signed decimal text with the currency's decimals: a positive one adds debt.
CREATE TABLE credit_entries (
  seq          INTEGER NOT NULL PRIMARY KEY,
  entry_key    TEXT    NOT NULL UNIQUE,
  customer_id  TEXT    NOT NULL,
  currency     TEXT    NOT NULL,
  kind         TEXT    NOT NULL CONSTRAINT credit_entries_kind CHECK (kind IN ('order', 'return', 'payment', 'charge')),
  order_id     TEXT    NOT NULL,
  amount       TEXT    NOT NULL,
  balance      TEXT    NOT NULL, -- after this entry
  note         TEXT    NOT NULL,
  who          TEXT    NOT NULL,
  at           INTEGER NOT NULL,
  CONSTRAINT credit_entries_sign CHECK ((kind IN ('return', 'payment')) = (substr(amount, 1, 1) = '-'))
) STRICT;
CREATE INDEX credit_entries_customer ON credit_entries (customer_id, seq);
CREATE INDEX credit_entries_order    ON credit_entries (order_id) WHERE order_id <> '';

-- The sums of credit_entries that are not 0.
CREATE TABLE credit_balances (
  customer_id  TEXT NOT NULL,
  currency     TEXT NOT NULL,
  balance      TEXT NOT NULL,
  PRIMARY KEY (customer_id, currency)
) STRICT, WITHOUT ROWID;
