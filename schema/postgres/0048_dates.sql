-- The step of a file explains the columns.
ALTER TABLE movements ADD COLUMN sent_at bigint NOT NULL DEFAULT 0;
ALTER TABLE movements ADD COLUMN clock_doubted bigint NOT NULL DEFAULT 0;
ALTER TABLE movements ADD COLUMN original bigint NOT NULL DEFAULT 0;
