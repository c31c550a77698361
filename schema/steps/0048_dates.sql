-- Ours: when the first send under its key began, or 0.
ALTER TABLE movements ADD COLUMN sent_at INTEGER NOT NULL DEFAULT 0;

-- 1: our clock was not trusted when it gave known_at or sent_at.
ALTER TABLE movements ADD COLUMN clock_doubted INTEGER NOT NULL DEFAULT 0;

-- 1: its source was set to copy nothing.
ALTER TABLE movements ADD COLUMN original INTEGER NOT NULL DEFAULT 0;
