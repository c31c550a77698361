-- The application's INSERT must depend on no unlogged object. A standby that is promoted soon after an unlogged sequence
-- was made can't read it, and every commit with a ticket then fails. ALTER SEQUENCE … SET LOGGED would fail there too, so
-- the sequence arrivals_bell is replaced.

-- An application's commit that waited for the old sequence would fail once that is dropped. So it waits at its INSERT.
LOCK TABLE outbox IN ACCESS EXCLUSIVE MODE;

DO $$
DECLARE
  rights aclitem[] := (SELECT relacl FROM pg_class WHERE oid = 'arrivals_bell'::regclass);
  one record;
BEGIN
  DROP SEQUENCE arrivals_bell;
  CREATE SEQUENCE arrivals_bell MINVALUE 0 START 2;
  -- An administrator may run this migration. The sequence must have its table's owner all the same.
  EXECUTE format('ALTER SEQUENCE arrivals_bell OWNER TO %s', (SELECT relowner::regrole FROM pg_class WHERE oid = 'arrivals'::regclass));
  ALTER SEQUENCE arrivals_bell OWNED BY arrivals.ticket_id;
  FOR one IN SELECT * FROM aclexplode(rights) LOOP
    EXECUTE format('GRANT %s ON SEQUENCE arrivals_bell TO %s %s', one.privilege_type,
      CASE one.grantee WHEN 0 THEN 'PUBLIC' ELSE one.grantee::regrole::text END,
      CASE WHEN one.is_grantable THEN 'WITH GRANT OPTION' END);
  END LOOP;
END $$;
