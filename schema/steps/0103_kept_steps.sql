-- Lets a rerun keep the steps that are done. The schema for SQLite explains these columns.
ALTER TABLE runs ADD COLUMN dismissed INTEGER NOT NULL DEFAULT 0;
ALTER TABLE runs ADD COLUMN kept_digest TEXT NOT NULL DEFAULT '';
ALTER TABLE runs ADD COLUMN kept_from INTEGER;
ALTER TABLE runs ADD COLUMN definition_changed INTEGER NOT NULL DEFAULT 0;
ALTER TABLE run_steps ADD COLUMN at_rerun TEXT NOT NULL DEFAULT '';
ALTER TABLE run_steps ADD COLUMN kept_from INTEGER;
ALTER TABLE run_steps ADD COLUMN kept_ticket INTEGER;
ALTER TABLE run_steps ADD COLUMN elements INTEGER NOT NULL DEFAULT 0;

UPDATE runs SET dismissed = 1
WHERE id IN (SELECT CAST(substr(subject, 5) AS BIGINT) FROM operator_log WHERE act <> 'ticket' AND action = 'run dismissed');

CREATE INDEX comanda_kept_steps ON run_steps (kept_ticket) WHERE kept_ticket IS NOT NULL;
