-- Since when a source has had its mapping. An older order that is still to be collected may have been skipped, and dealt with by hand.

ALTER TABLE sources ADD COLUMN mapped_at INTEGER NOT NULL DEFAULT 0;
