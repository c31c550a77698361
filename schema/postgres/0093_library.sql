-- Tells the effects and workflows of package queue from those of the appliance. The schema for SQLite explains the column.
ALTER TABLE targets ADD COLUMN in_library bigint NOT NULL DEFAULT 0;
