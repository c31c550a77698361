-- The receipt printer of each till.

CREATE TABLE till_printers (
  till        TEXT    NOT NULL PRIMARY KEY,
  address     TEXT    NOT NULL,
  line_width  INTEGER NOT NULL CONSTRAINT till_printers_width CHECK (line_width IN (32, 42, 48)),
  cuts        INTEGER NOT NULL,
  drawer_pin  INTEGER NOT NULL CONSTRAINT till_printers_pin CHECK (drawer_pin IN (0, 2, 5))
) STRICT, WITHOUT ROWID;
