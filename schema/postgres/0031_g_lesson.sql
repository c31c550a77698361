-- Lets the relay of the lesson run as it is written (TestLessonSQL). The program uses nothing in this file.

-- Times are milliseconds. A timestamp can be compared with them, but a cast for storing one would need a superuser and
-- hold in the whole database. So this now() is for sessions whose search_path names pg_catalog last.
CREATE FUNCTION ms_before(bigint, timestamptz) RETURNS boolean STABLE RETURN $1 < extract(epoch FROM $2) * 1000;
CREATE OPERATOR < (LEFTARG = bigint, RIGHTARG = timestamptz, FUNCTION = ms_before);
CREATE FUNCTION ms_minus(bigint, interval) RETURNS bigint IMMUTABLE RETURN $1 - (extract(epoch FROM $2) * 1000)::bigint;
CREATE OPERATOR - (LEFTARG = bigint, RIGHTARG = interval, FUNCTION = ms_minus);
CREATE FUNCTION now() RETURNS bigint STABLE RETURN (extract(epoch FROM transaction_timestamp()) * 1000)::bigint;

-- The lesson's claim gets a token and a lease of its two minutes. It ends only with a row in the ledger, and if no other
-- ticket may follow from it. Every other bare change of a status is left to the outbox's constraints.
CREATE FUNCTION lease_by_hand() RETURNS trigger LANGUAGE plpgsql SET search_path FROM CURRENT AS $$
BEGIN
  IF OLD.status = 'pending' AND NEW.status = 'processing' AND NEW.attempts - 1 = OLD.attempts AND OLD.wire_key IS NULL THEN
    SELECT gen_random_uuid(), 'by hand', 120000, now_ms(), next_seq() INTO NEW.claim_token, NEW.lease_holder, NEW.lease_ms, NEW.claimed_at, NEW.claimed_seq;
  ELSIF NEW.status = 'done' AND OLD.lease_holder = 'by hand' THEN
    PERFORM next_seq(); -- the write lock, before reading
    IF NOT EXISTS (SELECT 1 FROM ledger WHERE effect_key = OLD.idempotency_key) THEN
      RAISE 'ticket % is not in the ledger: record its effect first', OLD.id;
    ELSIF EXISTS (SELECT 1 FROM rules UNION ALL SELECT 1 FROM orders WHERE order_id = OLD.aggregate_id AND compensating = 1
      UNION ALL SELECT 1 FROM part_refunds WHERE order_id = OLD.aggregate_id AND awaits_stock = 1) THEN
      RAISE 'other tickets may follow from ticket %: leave it to comanda, which ends it after its lease', OLD.id;
    END IF;
    SELECT NULL, NULL, NULL INTO NEW.claim_token, NEW.lease_holder, NEW.lease_ms;
  END IF;
  RETURN NEW;
END $$;
CREATE TRIGGER outbox_lease_by_hand BEFORE UPDATE OF status ON outbox FOR EACH ROW
  WHEN ((NEW.status = 'processing') = (NEW.claim_token IS NULL)) EXECUTE FUNCTION lease_by_hand();
