-- The number by which a shop and its customer know an order, and the buyer's name.

ALTER TABLE sales ADD COLUMN number TEXT NOT NULL DEFAULT '';
-- Folded, and without a leading #.
ALTER TABLE sales ADD COLUMN number_fold TEXT NOT NULL DEFAULT '';
CREATE INDEX sales_numbers ON sales (number_fold) WHERE number_fold <> '';

-- The buyer's name as one message gave it. Like the message's body, a row is never updated, and both go together.
-- An order has the name of its newest message that has one.
CREATE TABLE delivery_names (
  delivery_id  INTEGER PRIMARY KEY REFERENCES deliveries (id),
  name         TEXT    NOT NULL CONSTRAINT delivery_names_name CHECK (name <> ''),
  name_fold    TEXT    NOT NULL
) STRICT;
