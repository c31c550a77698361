-- The database's record of itself: its migrations, its sequence, its name, and its scheduled maintenance.

-- The migrations that this database includes. The program writes the rows.
CREATE TABLE schema_steps (
  version     INTEGER PRIMARY KEY,
  name        TEXT    NOT NULL,
  checksum    TEXT    NOT NULL, -- of the migration's text
  applied_at  INTEGER NOT NULL
) STRICT;

-- The counter from which every seq is taken. A transaction advances it by as many numbers as it has used.
CREATE TABLE sequence (
  id        INTEGER NOT NULL PRIMARY KEY CONSTRAINT sequence_one_row CHECK (id = 1),
  value     INTEGER NOT NULL CONSTRAINT sequence_grows CHECK (value >= 0),
  previous  INTEGER NOT NULL DEFAULT 0 -- the value before the last commit; the first in a -wal tells how far the file must reach
) STRICT;

INSERT INTO sequence (id, value) VALUES (1, 0);

-- The database's name. It is part of the idempotency keys that are sent, so that two shops' keys do not collide at one
-- target. Each new database draws its own.
CREATE TABLE shop (
  id    INTEGER NOT NULL PRIMARY KEY CONSTRAINT shop_one_row CHECK (id = 1),
  name  TEXT    NOT NULL -- '' if its keys carry no name
) STRICT;

INSERT INTO shop (id, name) VALUES (1, lower(hex(randomblob(5))));

-- One row for each scheduled run of a maintenance task. The process that inserts the row runs the task, so it runs once.
CREATE TABLE task_runs (
  id           INTEGER PRIMARY KEY AUTOINCREMENT,
  task         TEXT    NOT NULL CONSTRAINT task_runs_task CHECK (task <> ''),
  run_at       INTEGER NOT NULL, -- the scheduled time
  started_at   INTEGER NOT NULL,
  finished_at  INTEGER,
  outcome      TEXT    CONSTRAINT task_runs_outcome CHECK (outcome <> ''),
  CONSTRAINT task_runs_once UNIQUE (task, run_at),
  CONSTRAINT task_runs_end_has_outcome CHECK ((finished_at IS NULL) = (outcome IS NULL))
) STRICT;
