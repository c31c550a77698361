-- An attempt is numbered by the claim of its ticket under which it began, as the log numbers it. Counting rows would not
-- do: a claim can leave no row, or a look-up and a send. Older rows have 0.
ALTER TABLE attempts ADD COLUMN number INTEGER NOT NULL DEFAULT 0;

CREATE TRIGGER attempts_numbered AFTER INSERT ON attempts WHEN NEW.number = 0
BEGIN UPDATE attempts SET number = coalesce((SELECT attempts FROM outbox WHERE id = NEW.ticket_id), 0) WHERE id = NEW.id; END;
