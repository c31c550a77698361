-- Some hosted services refuse the functions that tell the timeline. A name in an unlogged table then stands in for its
-- number: it outlasts a clean restart, and is gone on a promoted standby, in a recovered backup, and after a crash.
-- While it is there it counts for every role, so that roles with different rights agree.
CREATE UNLOGGED TABLE timeline_name (name text PRIMARY KEY);

CREATE OR REPLACE FUNCTION timeline() RETURNS text LANGUAGE plpgsql SET search_path FROM CURRENT AS $$
DECLARE number text := (SELECT min(name) FROM timeline_name);
BEGIN
  IF number IS NULL THEN
    BEGIN
      number := left(pg_walfile_name(pg_current_wal_lsn()), 8);
    EXCEPTION WHEN syntax_error_or_access_rule_violation OR feature_not_supported OR object_not_in_prerequisite_state OR internal_error THEN
      number := 'since-' || extract(epoch FROM pg_postmaster_start_time());
      INSERT INTO timeline_name (name) VALUES (number) ON CONFLICT DO NOTHING;
    END;
  END IF;
  RETURN number || CASE current_setting('synchronous_standby_names') WHEN '' THEN ' alone' ELSE ' synchronous' END;
END $$;

UPDATE server_state SET timeline = timeline() WHERE timeline = '';
