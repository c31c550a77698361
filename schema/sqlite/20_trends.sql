-- Requests and runs that have ended and are not yet in trends. The transaction of their ends adds one row for all of them.
CREATE TABLE samples (
  seq    INTEGER NOT NULL PRIMARY KEY,
  at     INTEGER NOT NULL,
  lines  TEXT    NOT NULL -- one for each: its kind, its microseconds, the id of its attempt or run, and its target's name
) STRICT;

-- The counts and durations of an effect's requests or a workflow's runs, by minute and by hour.
CREATE TABLE trends (
  name       TEXT    NOT NULL, -- targets.name
  minutes    INTEGER NOT NULL, -- 1 or 60
  start      INTEGER NOT NULL, -- Unix milliseconds / 60,000
  counts     TEXT    NOT NULL, -- a number for each kind
  histogram  TEXT    NOT NULL, -- the first bucket's index, and then a number for each bucket
  PRIMARY KEY (name, minutes, start)
) STRICT, WITHOUT ROWID;

-- What is needed to notice a spike of a target's rejections or rollbacks, and the ids of its latest failures.
CREATE TABLE trend_states (
  name      TEXT    NOT NULL PRIMARY KEY,
  spike_at  INTEGER NOT NULL, -- the time of a spike's latest failure, or 0
  state     TEXT    NOT NULL  -- JSON
) STRICT;
