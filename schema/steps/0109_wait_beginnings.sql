-- A refresh may give a timeout to a wait that had none, and counts it from the wait's beginning.
ALTER TABLE run_steps ADD COLUMN began_at INTEGER NOT NULL DEFAULT 0;
