-- The rules that hold for every client. PostgreSQL has no REPLACE, so a file's triggers against it have no twins.

-- Takes the write lock until the transaction ends, and the next sequence number.
CREATE FUNCTION next_seq(OUT taken bigint) LANGUAGE plpgsql SET search_path FROM CURRENT AS $$
BEGIN
  IF (SELECT version FROM writer WHERE id = 1 FOR UPDATE) < 0 THEN
    RAISE 'comanda move has closed this database: see the table move_progress';
  END IF;
  INSERT INTO commits (id, seq) SELECT id + 1, seq + 1 FROM commits ORDER BY id DESC LIMIT 1 RETURNING seq INTO taken;
END $$;

-- A row of another client gets its place in the sequence.
CREATE FUNCTION by_hand() RETURNS trigger LANGUAGE plpgsql SET search_path FROM CURRENT AS $$
BEGIN NEW.seq := next_seq(); RETURN NEW; END $$;
CREATE TRIGGER outbox_by_hand BEFORE INSERT ON outbox FOR EACH ROW WHEN (NEW.seq = 0) EXECUTE FUNCTION by_hand();
CREATE TRIGGER ledger_by_hand BEFORE INSERT ON ledger FOR EACH ROW WHEN (NEW.seq = 0) EXECUTE FUNCTION by_hand();
CREATE TRIGGER external_effects_log_by_hand BEFORE INSERT ON external_effects_log FOR EACH ROW WHEN (NEW.seq = 0) EXECUTE FUNCTION by_hand();

-- Counts finished tickets. A relay counts those that it makes done by itself, in sets.
CREATE FUNCTION count_ticket() RETURNS trigger LANGUAGE plpgsql SET search_path FROM CURRENT AS $$
BEGIN
  IF TG_OP = 'DELETE' OR TG_OP = 'UPDATE' AND (OLD.status NOT IN ('pending', 'processing') OR OLD.claimed_seq = NEW.claimed_seq AND OLD.ended_seq = NEW.ended_seq) THEN
    PERFORM next_seq(); -- so that watchers see a change
  END IF;
  IF TG_OP <> 'DELETE' AND NEW.status NOT IN ('pending', 'processing') AND (TG_OP = 'INSERT' OR NEW.status <> 'done' OR OLD.ended_seq = NEW.ended_seq) THEN
    INSERT INTO ticket_counts (effect_type, status, n) VALUES (NEW.effect_type, NEW.status, 1)
      ON CONFLICT (effect_type, status) DO UPDATE SET n = ticket_counts.n + 1;
  END IF;
  IF TG_OP = 'DELETE' THEN
    UPDATE server_state SET tickets_gone = tickets_gone + 1 WHERE id = 1;
  END IF;
  IF TG_OP <> 'INSERT' THEN
    UPDATE ticket_counts SET n = n - 1 WHERE effect_type = OLD.effect_type AND status = OLD.status;
  END IF;
  RETURN NULL;
END $$;
CREATE TRIGGER outbox_new AFTER INSERT ON outbox FOR EACH ROW WHEN (NEW.status NOT IN ('pending', 'processing')) EXECUTE FUNCTION count_ticket();
CREATE TRIGGER outbox_counts_gone AFTER DELETE ON outbox FOR EACH ROW EXECUTE FUNCTION count_ticket();
CREATE TRIGGER outbox_counts_move AFTER UPDATE OF id, status, effect_type ON outbox FOR EACH ROW
  WHEN ((OLD.status <> NEW.status OR OLD.effect_type <> NEW.effect_type OR OLD.id <> NEW.id)
    AND (OLD.status NOT IN ('pending', 'processing') OR OLD.claimed_seq = NEW.claimed_seq AND OLD.ended_seq = NEW.ended_seq
      OR NEW.status NOT IN ('pending', 'processing') AND (NEW.status <> 'done' OR OLD.ended_seq = NEW.ended_seq)))
  EXECUTE FUNCTION count_ticket();

CREATE FUNCTION wire_is_frozen() RETURNS trigger LANGUAGE plpgsql SET search_path FROM CURRENT AS $$
BEGIN
  IF NEW.idempotency_key <> OLD.idempotency_key
    OR (NEW.wire_key, NEW.wire_body, NEW.wire_head) IS DISTINCT FROM (OLD.wire_key, OLD.wire_body, coalesce(OLD.wire_head, NEW.wire_head))
    AND NOT EXISTS (SELECT 1 FROM retired_keys WHERE ticket_id = OLD.id AND wire_key = OLD.wire_key)
    AND (NEW.wire_head IS NOT DISTINCT FROM OLD.wire_head OR EXISTS (SELECT 1 FROM attempts WHERE ticket_id = OLD.id AND kind = 'send' AND closed_seq = 0
      AND (outcome IS NULL OR outcome = 'unknown' OR outcome = 'pending' OR outcome = 'unclear'))) THEN
    RAISE 'what was sent once can not be changed';
  END IF;
  RETURN NEW;
END $$;
CREATE TRIGGER outbox_wire_is_frozen BEFORE UPDATE OF wire_body, wire_key, wire_head, idempotency_key ON outbox FOR EACH ROW
  WHEN (OLD.wire_key IS NOT NULL) EXECUTE FUNCTION wire_is_frozen();

CREATE FUNCTION note_doubled() RETURNS trigger LANGUAGE plpgsql SET search_path FROM CURRENT AS $$
BEGIN
  IF EXISTS (SELECT 1 FROM external_effects_log WHERE effect_key = NEW.effect_key AND id <> NEW.id) THEN
    INSERT INTO effects_doubled (effect_key) VALUES (NEW.effect_key) ON CONFLICT DO NOTHING;
  END IF;
  RETURN NULL;
END $$;
CREATE TRIGGER external_effects_log_new AFTER INSERT OR UPDATE OF effect_key ON external_effects_log FOR EACH ROW EXECUTE FUNCTION note_doubled();

CREATE FUNCTION number_attempt() RETURNS trigger LANGUAGE plpgsql SET search_path FROM CURRENT AS $$
BEGIN NEW.number := coalesce((SELECT attempts FROM outbox WHERE id = NEW.ticket_id), 0); RETURN NEW; END $$;
CREATE TRIGGER attempts_numbered BEFORE INSERT ON attempts FOR EACH ROW WHEN (NEW.number = 0) EXECUTE FUNCTION number_attempt();

-- The one change to the operator log is that a customer is forgotten.
CREATE FUNCTION append_only() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE '% is append-only', TG_TABLE_NAME; END $$;
CREATE TRIGGER operator_log_no_delete BEFORE DELETE ON operator_log FOR EACH ROW EXECUTE FUNCTION append_only();
CREATE TRIGGER operator_log_no_update BEFORE UPDATE ON operator_log FOR EACH ROW
  WHEN (NOT (NEW.id = OLD.id AND NEW.at = OLD.at AND NEW.who = OLD.who AND NEW.action = OLD.action AND NEW.seq = OLD.seq
    AND (NEW.subject = OLD.subject OR NEW.subject = '(forgotten)' AND OLD.action = 'credit set')
    AND NEW.detail = '(forgotten)' || CASE WHEN OLD.detail LIKE '% (send again)' THEN ' (send again)' ELSE '' END))
  EXECUTE FUNCTION append_only();
