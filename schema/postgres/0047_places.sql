-- The step of a file explains the columns.
ALTER TABLE outbox ADD COLUMN left_place bigint NOT NULL DEFAULT 0;
ALTER TABLE targets ADD COLUMN unsent bigint NOT NULL DEFAULT 0;
