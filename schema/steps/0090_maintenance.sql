-- Lets restores, switchovers, upgrades and deploys do without an operator where that is provably safe.
ALTER TABLE attempts ADD COLUMN doubted_seq INTEGER NOT NULL DEFAULT 0;
ALTER TABLE runs ADD COLUMN refreshed_seq INTEGER NOT NULL DEFAULT 0;
ALTER TABLE run_steps ADD COLUMN certainly_unsent INTEGER NOT NULL DEFAULT 0;
ALTER TABLE periodic ADD COLUMN zone_rules TEXT NOT NULL DEFAULT '';
ALTER TABLE periodic ADD COLUMN overlap TEXT NOT NULL DEFAULT '';
ALTER TABLE periodic ADD COLUMN last_key TEXT NOT NULL DEFAULT '';
ALTER TABLE periodic ADD COLUMN role TEXT NOT NULL DEFAULT '';

UPDATE periodic SET last_key = coalesce((SELECT max(idempotency_key) FROM outbox
  WHERE idempotency_key > 'comanda.periodic:' || periodic.name || ':' AND idempotency_key < 'comanda.periodic:' || periodic.name || ';'), '');

CREATE TABLE deployments (
  holder    TEXT    NOT NULL PRIMARY KEY,
  start     INTEGER NOT NULL, -- counts the starts; the highest one wins
  settings  TEXT    NOT NULL  -- JSON
) STRICT;

-- An epoch numbers its presumed sends itself, since it adds one for every unfinished ticket.
DROP TRIGGER attempts_numbered;
CREATE TRIGGER attempts_numbered AFTER INSERT ON attempts
WHEN NEW.number = 0 AND NEW.claim_token <> 'epoch'
BEGIN
  UPDATE attempts SET number = coalesce((SELECT attempts FROM outbox WHERE id = NEW.ticket_id), 0) WHERE id = NEW.id;
END;
