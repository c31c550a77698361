-- Adds trends and traces. The schema for SQLite explains the columns.
ALTER TABLE outbox ADD COLUMN traceparent TEXT;
ALTER TABLE runs ADD COLUMN has_ended INTEGER NOT NULL DEFAULT 0;
ALTER TABLE runs ADD COLUMN erased INTEGER NOT NULL DEFAULT 0;
CREATE INDEX runs_by_start ON runs (started_at, id);
CREATE INDEX operator_log_acts ON operator_log (id) WHERE act <> 'ticket';

CREATE TABLE samples (
  seq    INTEGER NOT NULL PRIMARY KEY,
  at     INTEGER NOT NULL,
  lines  TEXT    NOT NULL
) STRICT;

CREATE TABLE trends (
  name       TEXT    NOT NULL,
  minutes    INTEGER NOT NULL,
  start      INTEGER NOT NULL,
  counts     TEXT    NOT NULL,
  histogram  TEXT    NOT NULL,
  PRIMARY KEY (name, minutes, start)
) STRICT, WITHOUT ROWID;

CREATE TABLE trend_states (
  name      TEXT    NOT NULL PRIMARY KEY,
  spike_at  INTEGER NOT NULL,
  state     TEXT    NOT NULL
) STRICT;

-- Forgetting a customer has sealed the aggregates of these runs.
UPDATE runs SET erased = 1 WHERE EXISTS (SELECT 1 FROM outbox JOIN pruned_orders ON order_id = aggregate_id
  WHERE outbox.id = runs.id AND pruned_orders.seq > outbox.seq);
