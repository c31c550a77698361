-- Lets restores, switchovers, upgrades and deploys do without an operator where that is provably safe.
ALTER TABLE attempts ADD COLUMN doubted_seq bigint NOT NULL DEFAULT 0;
ALTER TABLE runs ADD COLUMN refreshed_seq bigint NOT NULL DEFAULT 0;
ALTER TABLE run_steps ADD COLUMN certainly_unsent bigint NOT NULL DEFAULT 0;
ALTER TABLE periodic ADD COLUMN zone_rules text COLLATE "C" NOT NULL DEFAULT '';
ALTER TABLE periodic ADD COLUMN overlap text COLLATE "C" NOT NULL DEFAULT '';
ALTER TABLE periodic ADD COLUMN last_key text COLLATE "C" NOT NULL DEFAULT '';
ALTER TABLE periodic ADD COLUMN role text COLLATE "C" NOT NULL DEFAULT '';

UPDATE periodic SET last_key = coalesce((SELECT max(idempotency_key) FROM outbox
  WHERE idempotency_key > 'comanda.periodic:' || periodic.name || ':' AND idempotency_key < 'comanda.periodic:' || periodic.name || ';'), '');

CREATE TABLE deployments (
  holder    text COLLATE "C" NOT NULL PRIMARY KEY,
  start     bigint NOT NULL,
  settings  text COLLATE "C" NOT NULL
);

-- The timeline on which this process has found the last commit that it had seen.
ALTER TABLE heartbeats ADD COLUMN intact_on text NOT NULL DEFAULT '';
-- The newest row of commits that it has seen.
ALTER TABLE heartbeats ADD COLUMN seen_commit bigint NOT NULL DEFAULT 0;
ALTER TABLE server_state ADD COLUMN had_standby boolean NOT NULL DEFAULT false;

-- One row that shows that the data files are still the same. It outlasts a clean restart and pg_upgrade. A standby and a base
-- backup lack it, since it is unlogged. A dump has it, but is loaded by another transaction, and to the table's first position.
CREATE UNLOGGED TABLE origin_proof (origin text NOT NULL, written_by text NOT NULL);

-- pg_upgrade gives the cluster a new identifier and timeline. This accepts them if origin_proof holds, and renews that proof.
CREATE FUNCTION follow_upgrade() RETURNS void LANGUAGE plpgsql SET search_path FROM CURRENT AS $$
DECLARE
  recorded server_state;
  is_proven boolean;
  is_current boolean;
BEGIN
  SELECT * INTO recorded FROM server_state WHERE id = 1;
  is_proven := EXISTS (SELECT FROM origin_proof WHERE origin = recorded.origin AND xmin::text = written_by AND ctid <> '(0,1)');
  is_current := recorded.origin = tables_origin() AND split_part(recorded.timeline, ' ', 1) = split_part(timeline(), ' ', 1);
  IF is_proven = is_current THEN
    RETURN;
  END IF;
  -- pg_upgrade keeps the OIDs of the database and the tables, which a template and a partial restore don't. It also begins
  -- with the first timeline, unlike a cold copy that was recovered or promoted.
  IF (string_to_array(recorded.origin, ' '))[1:2] <> (string_to_array(tables_origin(), ' '))[1:2]
    OR (NOT is_current AND timeline() !~ '^(00000001|since-)') THEN
    RETURN;
  END IF;

  -- This also locks out another process that has found the same.
  UPDATE server_state SET origin = DEFAULT, timeline = CASE WHEN is_current THEN timeline ELSE timeline() END WHERE id = 1;
  DELETE FROM origin_proof;
  INSERT INTO origin_proof SELECT tables_origin(), pg_current_xact_id()::xid::text FROM generate_series(1, 2);
  DELETE FROM origin_proof WHERE ctid = (SELECT min(ctid) FROM origin_proof);
END $$;

-- An epoch numbers its presumed sends itself, since it adds one for every unfinished ticket.
CREATE OR REPLACE TRIGGER attempts_numbered BEFORE INSERT ON attempts FOR EACH ROW
  WHEN (NEW.number = 0 AND NEW.claim_token <> 'epoch') EXECUTE FUNCTION number_attempt();
