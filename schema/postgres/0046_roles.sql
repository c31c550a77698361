-- A role with rights on outbox alone can't take the write lock or count tickets. What needs neither works, and the rest
-- is refused with its cause.

-- A ticket that was due at once and stays so lies above its floor already, or will once it is admitted.
CREATE OR REPLACE TRIGGER outbox_back AFTER UPDATE ON outbox FOR EACH ROW
  WHEN (NEW.status = 'pending' AND NEW.due_at = 0
    AND (OLD.status <> 'pending' OR OLD.due_at <> 0 OR OLD.seq <> NEW.seq OR OLD.id <> NEW.id OR OLD.effect_type <> NEW.effect_type))
  EXECUTE FUNCTION lower_floor();

CREATE FUNCTION refuse_guest() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  IF TG_OP = 'UPDATE' AND (OLD.id, OLD.effect_type, OLD.status, OLD.seq, OLD.due_at) = (NEW.id, NEW.effect_type, NEW.status, NEW.seq, NEW.due_at) THEN
    RETURN NEW;
  END IF;
  RAISE insufficient_privilege USING
    MESSAGE = format('only comanda''s own role may %s', CASE TG_OP WHEN 'DELETE' THEN 'delete a ticket'
      ELSE 'change a ticket''s id, effect_type, status, seq or due_at' END),
    HINT = 'Move a ticket''s time by not_before. To take a ticket back, use `comanda tickets discard`, the console or the API.';
END $$;
-- Triggers run in the order of their names, so this one comes before outbox_lease_by_hand and outbox_rescheduled.
CREATE TRIGGER outbox_guest BEFORE DELETE OR UPDATE OF id, effect_type, status, seq, due_at ON outbox FOR EACH ROW
  WHEN (NOT has_any_column_privilege('writer'::regclass, 'UPDATE')) EXECUTE FUNCTION refuse_guest();

-- It only reads. A client's temporary table must not stand in for one of the schema.
DO $$ BEGIN
  EXECUTE format('ALTER FUNCTION wire_is_frozen SECURITY DEFINER SET search_path = %I, pg_temp', current_schema());
END $$;
REVOKE ALL ON FUNCTION wire_is_frozen FROM PUBLIC;
