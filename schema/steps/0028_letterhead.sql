-- How the shop appears on its customers' receipts. It is in the database, so that every process and backup has it.
CREATE TABLE letterhead (
  id        INTEGER NOT NULL PRIMARY KEY CONSTRAINT letterhead_one CHECK (id = 1),
  name      TEXT    NOT NULL,
  note      TEXT    NOT NULL, -- lines below the name, such as the address
  language  TEXT    NOT NULL, -- a BCP 47 tag; '' follows the console
  paper     TEXT    NOT NULL CONSTRAINT letterhead_paper CHECK (paper IN ('page', '80')),
  logo      BLOB
) STRICT;
