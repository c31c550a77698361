-- A relay's mark that a target's rate holds its tickets back, for a console in another process.

-- The setting with its value, as a person writes it; empty while the rate holds nothing back.
ALTER TABLE targets ADD COLUMN rate_setting TEXT NOT NULL DEFAULT '';
-- When the mark was last written; NULL if never.
ALTER TABLE targets ADD COLUMN rate_noted_at INTEGER;
