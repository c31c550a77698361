-- While an old snapshot is open, as during a pg_dump, outbox_pending keeps the entries of finished tickets, and each
-- claim would walk them all. So claims begin at a floor: no ticket of the type below it is pending and due at once.
CREATE TABLE queue_floors (
  effect_type  text COLLATE "C" PRIMARY KEY,
  floor        bigint NOT NULL
);

-- The types that have tickets, by stepping from one to the next in outbox_effect_type, and the oldest new ticket of each.
CREATE VIEW queue_heads AS WITH RECURSIVE kinds(kind) AS (
  SELECT min(effect_type) FROM outbox WHERE length(effect_type) > 0
  UNION ALL
  SELECT (SELECT min(effect_type) FROM outbox WHERE length(effect_type) > 0 AND effect_type > kind) FROM kinds WHERE kind IS NOT NULL
) SELECT kind, coalesce(floor, 0) AS floor, (SELECT id FROM outbox WHERE status = 'pending' AND effect_type = kind AND due_at = 0
    AND id >= coalesce(floor, -9223372036854775808) ORDER BY id LIMIT 1) AS head
  FROM kinds LEFT JOIN queue_floors ON effect_type = kind WHERE kind IS NOT NULL;

-- Runs under the write lock. A floor moves in large steps, since that snapshot keeps its row's versions too.
CREATE FUNCTION raise_floors() RETURNS void LANGUAGE plpgsql SET search_path FROM CURRENT AS $$
BEGIN
  INSERT INTO queue_floors (effect_type, floor)
    SELECT kind, higher FROM queue_heads, coalesce(head, (SELECT max(id) FROM outbox)) AS higher WHERE higher > floor + 1000
    ON CONFLICT (effect_type) DO UPDATE SET floor = excluded.floor;
END $$;

-- Removes the floors that hide a ticket. Beside an old snapshot it walks the entries that claims skip.
CREATE FUNCTION drop_wrong_floors() RETURNS void LANGUAGE plpgsql SET search_path FROM CURRENT AS $$
BEGIN
  DELETE FROM queue_floors AS f WHERE floor > (SELECT id FROM outbox WHERE status = 'pending' AND effect_type = f.effect_type AND due_at = 0 ORDER BY id LIMIT 1);
END $$;

-- A ticket that comes back, or that another client inserts, takes the floor down with it.
CREATE FUNCTION lower_floor() RETURNS trigger LANGUAGE plpgsql SET search_path FROM CURRENT AS $$
BEGIN
  PERFORM 1 FROM writer WHERE id = 1 FOR UPDATE;
  UPDATE queue_floors SET floor = NEW.id WHERE effect_type = NEW.effect_type AND floor > NEW.id;
  RETURN NEW;
END $$;
CREATE TRIGGER outbox_back AFTER UPDATE ON outbox FOR EACH ROW WHEN (NEW.status = 'pending' AND NEW.due_at = 0) EXECUTE FUNCTION lower_floor();
-- Triggers run in the order of their names, so this one sees seq before outbox_by_hand sets it.
CREATE TRIGGER outbox_below BEFORE INSERT ON outbox FOR EACH ROW WHEN (NEW.seq = 0) EXECUTE FUNCTION lower_floor();

-- Statistics from a moment with a long queue would have claims walk the primary key, past all that is done. Without any,
-- the planner takes each state and type for rare, and their partial indexes.
ALTER TABLE outbox ALTER status SET STATISTICS 0, ALTER effect_type SET STATISTICS 0, ALTER due_at SET STATISTICS 0, ALTER claim_token SET STATISTICS 0;
