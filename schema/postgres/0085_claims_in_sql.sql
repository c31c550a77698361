-- A claim can store a ticket's request without a round trip to the relay. The first two functions must give the bytes that
-- package effects gives. Each returns NULL where it can't be sure of them, and the relay then builds that request itself.

-- The first idempotency key of a ticket on the wire, as effects.plainKey makes it.
CREATE FUNCTION first_wire_key(shop text, ticket_key text) RETURNS text LANGUAGE plpgsql IMMUTABLE AS $$
DECLARE
  kept text := regexp_replace(ticket_key, '[^A-Za-z0-9:-]', '-', 'g');
  rest text := '_' || replace(kept, ':', '_');
  digest bytea;
BEGIN
  IF shop = '' THEN -- a database from before shops had names sends its keys as they are, unless they need escaping
    RETURN CASE WHEN ticket_key !~ '[^!-~]|["\\]' AND length(ticket_key) <= 255 THEN ticket_key END;
  END IF;
  IF octet_length(shop) <> length(shop) THEN -- a long key is cut by bytes
    RETURN NULL;
  END IF;
  IF kept = ticket_key AND length(shop || rest) <= 255 THEN
    RETURN shop || rest;
  END IF;
  -- The parts are the shop, the key, no payment, and the count of retired keys, which is the digit 0.
  digest := sha256(convert_to(shop, 'UTF8') || '\x00'::bytea || convert_to(ticket_key, 'UTF8') || '\x000030'::bytea);
  RETURN left(shop || '--' || left(encode(digest, 'hex'), 20) || rest, 255);
END $$;

-- The body of an own effect that is not verbatim, as effects.Body makes it: those of the three ids that the payload does not
-- overrule, and then the payload's other members, without white space. It raises an error for a payload that is not JSON.
CREATE FUNCTION default_body(payload text, aggregate text, ticket_type text, ticket_key text) RETURNS text LANGUAGE plpgsql IMMUTABLE AS $$
DECLARE
  compact text := payload;
  body text;
BEGIN
  IF json_typeof(payload::json) <> 'object' OR strpos(payload, '\u0000') > 0 THEN -- json_each refuses that escape
    RETURN NULL;
  END IF;
  IF payload ~ '[ \t\r\n]' THEN
    -- Valid JSON has no raw control character 1 or 2, so they can stand for the escapes \\ and \". Every second part between
    -- the remaining quotes is then a string, whose spaces stay.
    SELECT string_agg(CASE n % 2 WHEN 1 THEN translate(part, E' \t\r\n', '') ELSE part END, '"' ORDER BY n) INTO compact
      FROM string_to_table(replace(replace(payload, '\\', E'\x01'), '\"', E'\x02'), '"') WITH ORDINALITY AS parts (part, n);
    compact := replace(replace(compact, E'\x01', '\\'), E'\x02', '\"');
  END IF;
  -- Most payloads name none of the ids and have no escape, so their members stay as they are.
  IF compact !~ '\\|"order_id"|"effect_type"|"effect_key"' THEN
    body := '{"order_id":' || to_json(aggregate)::text || ',"effect_type":' || to_json(ticket_type)::text || ',"effect_key":' || to_json(ticket_key)::text
      || CASE compact WHEN '{}' THEN '}' ELSE ',' || substr(compact, 2) END;
    RETURN CASE WHEN body !~ '[\u2028\u2029]' THEN body END; -- Go escapes these two in names and ids
  END IF;
  WITH members AS (
    SELECT name, value::text, n FROM pg_catalog.json_each(compact::json) WITH ORDINALITY AS m (name, value, n)
  ), ids AS (
    SELECT name, to_json(id)::text AS value, n
    FROM (VALUES ('order_id', aggregate, -3), ('effect_type', ticket_type, -2), ('effect_key', ticket_key, -1)) AS ours (name, id, n)
    WHERE NOT EXISTS (SELECT FROM members WHERE members.name = ours.name AND members.value <> to_json(id)::text)
  )
  SELECT '{' || string_agg(to_json(name)::text || ':' || value, ',' ORDER BY n) || '}' INTO body
    FROM (SELECT * FROM ids UNION ALL SELECT * FROM members WHERE name NOT IN (SELECT name FROM ids)) AS every_member;
  RETURN CASE WHEN body !~ '[\u2028\u2029]' THEN body END;
END $$;

-- The notification names the ticket's type, so that its relay can claim it without looking first. A payload is limited to 8,000
-- bytes, and the bell must never fail a commit: 0059_bell.sql has the other conditions.
CREATE OR REPLACE FUNCTION note_arrival() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS $$
BEGIN
  INSERT INTO arrivals (ticket_id) VALUES (NEW.id);
  IF nextval('arrivals_bell') = 1 THEN
    PERFORM pg_notify('comanda_' || TG_RELID, 'ticket:' || left(NEW.effect_type, 200))
      WHERE (current_setting('max_prepared_transactions') = '0' OR current_query() ~* '^\s*(commit|end)\s*;?\s*$')
        AND pg_notification_queue_usage() < 0.5;
  END IF;
  RETURN NULL;
END $$;

-- It runs with the owner's rights, so a client's temporary table must not stand in for one of the schema.
DO $$ BEGIN
  EXECUTE format('ALTER FUNCTION note_arrival SET search_path = %I, pg_temp', current_schema());
END $$;

-- With room in its page, a ticket's admission is a heap-only update and writes to no index. Its request then fills that room.
ALTER TABLE outbox SET (fillfactor = 50);

-- The rest of this file replaces two triggers that ran for each row by checks of whole sets.

DROP TRIGGER outbox_repeats_pruned ON outbox;
DROP FUNCTION drop_pruned_repeat;

-- A client whose snapshot is older than the pruning gets past skip_pruned_key, and finds the unique key free. Its ticket is deleted
-- when it gets a number after taken, which is under the write lock and before any claim.
CREATE FUNCTION drop_pruned_repeats(taken bigint, tickets bigint[]) RETURNS void LANGUAGE plpgsql SET search_path FROM CURRENT AS $$
BEGIN
  DELETE FROM outbox WHERE id = ANY (tickets) AND seq > taken AND effect_type <> 'inventory_sync' AND effect_type <> 'issue_refund'
    AND CASE WHEN (SELECT ticket_id FROM pruned_keys WHERE effect_key = idempotency_key) <> id
      THEN (SELECT 1 FROM attempts WHERE ticket_id = outbox.id LIMIT 1) IS NULL END;
END $$;

-- Gives tickets the numbers after taken, unless they have one, lowers the floors to them, and puts them in line.
CREATE OR REPLACE FUNCTION admit_numbered(taken bigint, tickets bigint[]) RETURNS void LANGUAGE plpgsql SET search_path FROM CURRENT AS $$
DECLARE ids bigint[]; numbers bigint[]; kind text; lowest bigint;
BEGIN
  SELECT array_agg(id ORDER BY id), array_agg(taken + n ORDER BY id) INTO ids, numbers
    FROM (SELECT id, min(n) AS n FROM unnest(tickets) WITH ORDINALITY AS t (id, n) GROUP BY id) AS once; -- one may have arrived twice
  FOR kind, lowest IN
    WITH numbered AS (UPDATE outbox SET seq = numbers[width_bucket(id, ids)] WHERE id = ANY (ids) AND seq = 0 RETURNING id, effect_type, due_at)
    SELECT effect_type, min(id) FROM numbered WHERE due_at = 0 GROUP BY effect_type
  LOOP
    UPDATE queue_floors SET floor = lowest WHERE effect_type = kind AND floor > lowest;
  END LOOP;
  PERFORM drop_pruned_repeats(taken, ids);
  IF EXISTS (SELECT FROM ordered_types) THEN
    PERFORM join_line(ticket) FROM unnest(tickets) AS ticket WHERE (SELECT seq FROM outbox WHERE id = ticket) > taken;
  END IF;
END $$;

-- Sends a ticket that can't be admitted to review. A row that refuses even that is left to the claims.
CREATE OR REPLACE FUNCTION park_unadmitted(ticket bigint, taken bigint, error text) RETURNS void LANGUAGE plpgsql SET search_path FROM CURRENT AS $$
BEGIN
  error := left(error, 300);
  UPDATE outbox SET status = 'review', seq = CASE seq WHEN 0 THEN taken ELSE seq END, ended_seq = taken,
    detail = 'the database refused to put this ticket in the queue; discard it, or retry it to have it go out, perhaps out of turn: ' || error,
    cause = 'not_admitted', cause_args = '{"error":' || to_json(error)::text || '}'
    WHERE id = ticket AND status || '' = 'pending';
  PERFORM drop_pruned_repeats(taken - 1, ARRAY[ticket]);
EXCEPTION WHEN OTHERS THEN
  IF NOT is_row_fault(SQLSTATE) THEN
    RAISE;
  END IF;
  UPDATE queue_floors SET floor = ticket WHERE effect_type = (SELECT effect_type FROM outbox WHERE id = ticket) AND floor > ticket;
END $$;

-- Does for the tickets that a statement has finished what give_way does for a deleted one. Most are in no line and have no turn.
-- It reads no table for a statement that finishes none, so a role with rights on the outbox alone can still change a ticket.
CREATE FUNCTION give_way_together() RETURNS trigger LANGUAGE plpgsql SET search_path FROM CURRENT AS $$
DECLARE finished bigint[]; ticket bigint;
BEGIN
  finished := ARRAY(
    SELECT id FROM new_rows WHERE status IN ('done', 'discarded') AND effect_type <> 'inventory_sync' AND effect_type <> 'issue_refund'
    EXCEPT SELECT id FROM old_rows WHERE status IN ('done', 'discarded'));
  IF cardinality(finished) = 0 THEN
    RETURN NULL;
  END IF;
  FOREACH ticket IN ARRAY ARRAY(
    SELECT ticket_id FROM lines WHERE ticket_id = ANY (finished)
    UNION SELECT ticket_id FROM turns WHERE ticket_id = ANY (finished)
    UNION SELECT after_id FROM turns WHERE after_id = ANY (finished) ORDER BY 1)
  LOOP
    DELETE FROM lines WHERE ticket_id = ticket;
    IF FOUND THEN
      INSERT INTO turns (ticket_id, after_id) SELECT later.ticket_id, earlier.after_id FROM turns AS later, turns AS earlier
        WHERE later.after_id = ticket AND earlier.ticket_id = ticket ON CONFLICT DO NOTHING;
    END IF;
    DELETE FROM turns WHERE after_id = ticket OR ticket_id = ticket;
  END LOOP;
  RETURN NULL;
END $$;

DROP TRIGGER outbox_gives_way ON outbox;
CREATE TRIGGER outbox_gives_way AFTER UPDATE ON outbox REFERENCING OLD TABLE AS old_rows NEW TABLE AS new_rows
  FOR EACH STATEMENT EXECUTE FUNCTION give_way_together();
