-- An upgrade stores the same settings under another digest, and that makes no run's definition old. The next start fills this in.
ALTER TABLE workflow_definitions ADD COLUMN settings_digest TEXT NOT NULL DEFAULT '';

-- The undo of a child waits for a request of another run of its tree, whose next plan releases it.
ALTER TABLE runs ADD COLUMN holds_undos INTEGER NOT NULL DEFAULT 0;

-- Such a request may turn out done after an operator has seen the child's own steps, so that answer is kept apart.
ALTER TABLE runs ADD COLUMN accepted_beside TEXT NOT NULL DEFAULT '';
