-- Lets a rerun keep the steps that are done. The schema for SQLite explains these columns.
ALTER TABLE runs ADD COLUMN dismissed bigint NOT NULL DEFAULT 0;
ALTER TABLE runs ADD COLUMN kept_digest text COLLATE "C" NOT NULL DEFAULT '';
ALTER TABLE runs ADD COLUMN kept_from bigint;
ALTER TABLE runs ADD COLUMN definition_changed bigint NOT NULL DEFAULT 0;
ALTER TABLE run_steps ADD COLUMN at_rerun text COLLATE "C" NOT NULL DEFAULT '';
ALTER TABLE run_steps ADD COLUMN kept_from bigint;
ALTER TABLE run_steps ADD COLUMN kept_ticket bigint;
ALTER TABLE run_steps ADD COLUMN elements bigint NOT NULL DEFAULT 0;

UPDATE runs SET dismissed = 1
WHERE id IN (SELECT CAST(substr(subject, 5) AS BIGINT) FROM operator_log WHERE act <> 'ticket' AND action = 'run dismissed');

CREATE INDEX comanda_kept_steps ON run_steps (kept_ticket) WHERE kept_ticket IS NOT NULL;
