-- The step of a file explains the columns.
ALTER TABLE attempts ADD COLUMN cause text COLLATE "C" NOT NULL DEFAULT '', ADD COLUMN cause_args text COLLATE "C" NOT NULL DEFAULT '';
ALTER TABLE targets ADD COLUMN paused_cause text COLLATE "C" NOT NULL DEFAULT '', ADD COLUMN paused_cause_args text COLLATE "C" NOT NULL DEFAULT '';
