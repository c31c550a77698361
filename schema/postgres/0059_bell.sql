-- Another client's commit wakes the relays.

-- It counts the arrivals since a listener has set it to 0, and only the first of them notifies. A sequence does that
-- without a lock that lasts, and at every isolation level. Its owner takes it along to another schema.
CREATE UNLOGGED SEQUENCE arrivals_bell MINVALUE 0 START 2;

-- An administrator may run this step. The sequence must have its table's owner all the same.
DO $$ BEGIN
  EXECUTE format('ALTER SEQUENCE arrivals_bell OWNER TO %s', (SELECT relowner::regrole FROM pg_class WHERE oid = 'arrivals'::regclass));
END $$;
ALTER SEQUENCE arrivals_bell OWNED BY arrivals.ticket_id;

-- The bell must never fail a commit. A transaction that has notified can't be prepared, so where that is allowed, only
-- a plain COMMIT notifies. Nor can it commit once another program's listener has let the server's queue fill up.
CREATE OR REPLACE FUNCTION note_arrival() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS $$
BEGIN
  INSERT INTO arrivals (ticket_id) VALUES (NEW.id);
  IF nextval('arrivals_bell') = 1 THEN
    PERFORM pg_notify('comanda_' || TG_RELID, '')
      WHERE (current_setting('max_prepared_transactions') = '0' OR current_query() ~* '^\s*(commit|end)\s*;?\s*$')
        AND pg_notification_queue_usage() < 0.5;
  END IF;
  RETURN NULL;
END $$;

-- It runs with the owner's rights, so a client's temporary table must not stand in for one of the schema.
DO $$ BEGIN
  EXECUTE format('ALTER FUNCTION note_arrival SET search_path = %I, pg_temp', current_schema());
END $$;
