-- The step of a file explains the columns.
ALTER TABLE outbox ADD COLUMN failed_seq bigint NOT NULL DEFAULT 0, ADD COLUMN fails_alone bigint NOT NULL DEFAULT 0;
CREATE INDEX outbox_failed ON outbox (effect_type, failed_seq) WHERE failed_seq > 0 AND status || '' = 'pending';

ALTER TABLE targets ADD COLUMN failed_seq bigint NOT NULL DEFAULT 0, ADD COLUMN busy bigint NOT NULL DEFAULT 0,
  ADD COLUMN probe_turn bigint NOT NULL DEFAULT 0, ADD COLUMN cautious bigint NOT NULL DEFAULT 0;
