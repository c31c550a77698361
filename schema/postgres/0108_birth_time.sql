-- Only a SQLite file uses these columns.
ALTER TABLE home ADD COLUMN born_at bigint NOT NULL DEFAULT 0;
ALTER TABLE home ADD COLUMN known_at bigint NOT NULL DEFAULT 0;
