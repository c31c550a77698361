-- The number by which a shop and its customer know an order, and the buyer's name.

ALTER TABLE sales ADD COLUMN number text COLLATE "C" NOT NULL DEFAULT '', ADD COLUMN number_fold text COLLATE "C" NOT NULL DEFAULT '';
CREATE INDEX sales_numbers ON sales (number_fold) WHERE number_fold <> '';

CREATE TABLE delivery_names (
  delivery_id  bigint PRIMARY KEY REFERENCES deliveries (id),
  name         text COLLATE "C" NOT NULL CONSTRAINT delivery_names_name CHECK (name <> ''),
  name_fold    text COLLATE "C" NOT NULL
);
