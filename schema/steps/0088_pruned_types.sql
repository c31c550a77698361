-- A rule must tell its own pruned ticket from an application's with the same key.
ALTER TABLE pruned_keys ADD COLUMN discarded_type TEXT NOT NULL DEFAULT '';
