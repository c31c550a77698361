-- The receipt printer of each till.

CREATE TABLE till_printers (
  till        text COLLATE "C" NOT NULL PRIMARY KEY,
  address     text COLLATE "C" NOT NULL,
  line_width  bigint NOT NULL CONSTRAINT till_printers_width CHECK (line_width IN (32, 42, 48)),
  cuts        bigint NOT NULL,
  drawer_pin  bigint NOT NULL CONSTRAINT till_printers_pin CHECK (drawer_pin IN (0, 2, 5))
);
