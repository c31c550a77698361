-- Records that a source's go-live has been seen in the future. Orders that seem older than such a go-live may be new.
ALTER TABLE sources ADD COLUMN live_in_doubt INTEGER NOT NULL DEFAULT 0;
