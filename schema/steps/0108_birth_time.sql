-- A copy may get the inode of the file whose place it takes, but not its birth time.
ALTER TABLE home ADD COLUMN born_at INTEGER NOT NULL DEFAULT 0;

-- A copy takes new work while it waits for a person, so its newest rows don't show its age for long.
ALTER TABLE home ADD COLUMN known_at INTEGER NOT NULL DEFAULT 0;
