-- Adds trends and traces. The schema for SQLite explains the columns.
ALTER TABLE outbox ADD COLUMN traceparent text COLLATE "C";
ALTER TABLE runs ADD COLUMN has_ended bigint NOT NULL DEFAULT 0;
ALTER TABLE runs ADD COLUMN erased bigint NOT NULL DEFAULT 0;
CREATE INDEX runs_by_start ON runs (started_at, id);
CREATE INDEX operator_log_acts ON operator_log (id) WHERE act <> 'ticket';

CREATE TABLE samples (
  seq    bigint NOT NULL PRIMARY KEY,
  at     bigint NOT NULL,
  lines  text COLLATE "C" NOT NULL
);

CREATE TABLE trends (
  name       text COLLATE "C" NOT NULL,
  minutes    bigint NOT NULL,
  start      bigint NOT NULL,
  counts     text COLLATE "C" NOT NULL,
  histogram  text COLLATE "C" NOT NULL,
  PRIMARY KEY (name, minutes, start)
);

CREATE TABLE trend_states (
  name      text COLLATE "C" NOT NULL PRIMARY KEY,
  spike_at  bigint NOT NULL,
  state     text COLLATE "C" NOT NULL
);

-- Its rows live for seconds.
ALTER TABLE samples SET (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 5000);

-- Forgetting a customer has sealed the aggregates of these runs.
UPDATE runs SET erased = 1 WHERE EXISTS (SELECT 1 FROM outbox JOIN pruned_orders ON order_id = aggregate_id
  WHERE outbox.id = runs.id AND pruned_orders.seq > outbox.seq);
