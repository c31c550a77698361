-- The step of a file explains the columns.
ALTER TABLE targets ADD COLUMN rate_setting text COLLATE "C" NOT NULL DEFAULT '', ADD COLUMN rate_noted_at bigint;
