-- The value before the last commit. The first one in a -wal tells how far the file beside it must reach.
ALTER TABLE sequence ADD COLUMN previous INTEGER NOT NULL DEFAULT 0;
