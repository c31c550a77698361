-- Customers, their credit limits and their debts.

-- Customers' names, and how their limit applies.
CREATE TABLE customers (
  customer_id   TEXT    NOT NULL PRIMARY KEY CONSTRAINT customers_id CHECK (length(customer_id) BETWEEN 1 AND 100),
  name          TEXT    NOT NULL,
  id_fold       TEXT    NOT NULL,
  name_fold     TEXT    NOT NULL,
  mode          TEXT    NOT NULL            -- order: to each order alone; account: unpaid orders draw it down; book: see credit_book
                CONSTRAINT customers_mode CHECK (mode IN ('book', 'order', 'account')),
  index_number  INTEGER NOT NULL DEFAULT 0, -- its number in customer_trigrams; 0 before the first indexing
  indexed_as    TEXT    NOT NULL DEFAULT '' -- the text whose trigrams are stored
) STRICT, WITHOUT ROWID;

-- Finds customers by their normalised id.
CREATE INDEX customers_by_id ON customers (id_fold);

-- Finds customers by their normalised name.
CREATE INDEX customers_by_name ON customers (name_fold) WHERE name_fold <> '';

-- The order of the customer list. The last two columns let a search filter without reading the table.
CREATE INDEX customers_by_label ON customers (coalesce(nullif(name_fold, ''), id_fold), customer_id, name_fold, id_fold);

-- Leads from a bit in customer_trigrams to its customer.
CREATE UNIQUE INDEX customers_by_number ON customers (index_number) WHERE index_number > 0;

-- The new and renamed customers whose trigrams are still to be written.
CREATE INDEX customers_unindexed ON customers (customer_id) WHERE indexed_as <> name_fold || ' ' || id_fold;

-- One credit limit for each customer and currency.
CREATE TABLE credit_limits (
  customer_id   TEXT    NOT NULL CONSTRAINT credit_customer CHECK (length(customer_id) BETWEEN 1 AND 100),
  currency      TEXT    NOT NULL CONSTRAINT credit_currency CHECK (length(currency) = 3),
  limit_amount  TEXT    NOT NULL CONSTRAINT credit_limit CHECK (limit_amount <> ''),
  updated_at    INTEGER NOT NULL,
  PRIMARY KEY (customer_id, currency)
) STRICT, WITHOUT ROWID;

-- The default mode, for customers whose own is 'book'. Without a row it is 'account'.
CREATE TABLE credit_book (
  id    INTEGER NOT NULL PRIMARY KEY CONSTRAINT credit_book_one_row CHECK (id = 1),
  mode  TEXT    NOT NULL CONSTRAINT credit_book_mode CHECK (mode IN ('order', 'account'))
) STRICT;

-- Every change of a customer's debt.
CREATE TABLE credit_entries (
  seq          INTEGER NOT NULL PRIMARY KEY,
  entry_key    TEXT    NOT NULL UNIQUE, -- makes a repeat count once
  customer_id  TEXT    NOT NULL,
  currency     TEXT    NOT NULL,
  kind         TEXT    NOT NULL CONSTRAINT credit_entries_kind CHECK (kind IN ('order', 'return', 'payment', 'charge', 'correction')),
  order_id     TEXT    NOT NULL,        -- or ''
  amount       TEXT    NOT NULL,        -- signed: a positive one adds debt
  balance      TEXT    NOT NULL,        -- after this entry
  note         TEXT    NOT NULL,
  who          TEXT    NOT NULL,
  at           INTEGER NOT NULL,
  CONSTRAINT credit_entries_sign CHECK (kind = 'correction' OR (kind IN ('return', 'payment')) = (substr(amount, 1, 1) = '-'))
) STRICT;

-- A customer's account statement.
CREATE INDEX credit_entries_customer ON credit_entries (customer_id, seq);

-- The entries of an order.
CREATE INDEX credit_entries_order ON credit_entries (order_id) WHERE order_id <> '';

-- Each customer's debt: the sums of credit_entries that are not 0.
CREATE TABLE credit_balances (
  customer_id  TEXT NOT NULL,
  currency     TEXT NOT NULL,
  balance      TEXT NOT NULL,
  PRIMARY KEY (customer_id, currency)
) STRICT, WITHOUT ROWID;
