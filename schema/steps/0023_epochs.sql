-- Where the file is at home, and the stretches of time that it does not remember.

-- One row, from the first start on.
CREATE TABLE home (
  id       INTEGER NOT NULL PRIMARY KEY CONSTRAINT home_one_row CHECK (id = 1),
  machine  TEXT    NOT NULL DEFAULT '', -- a hash of the machine's id; '' takes the next machine
  inode    INTEGER NOT NULL DEFAULT 0,  -- of the file at the last start; 0 if unknown
  used_by  TEXT    NOT NULL DEFAULT ''  -- the holder that started last; '' after a clean stop; 'backup' in a backup
) STRICT;

-- An epoch begins when a copy takes the original's place. The original may have worked from known_at to began_at.
CREATE TABLE epochs (
  id             INTEGER PRIMARY KEY,
  cause          TEXT    NOT NULL,
  known_at       INTEGER NOT NULL,
  began_at       INTEGER NOT NULL,
  boot           TEXT    NOT NULL,
  boot_ms        INTEGER NOT NULL,
  synchronised   INTEGER NOT NULL, -- 1: began_at is by a synchronised clock
  addresses      TEXT    NOT NULL, -- JSON: the address of each real target then
  seq            INTEGER NOT NULL,
  -- When an operator said that no order from before the epoch will come any more.
  caught_up_at   INTEGER,
  caught_up_seq  INTEGER
) STRICT;
