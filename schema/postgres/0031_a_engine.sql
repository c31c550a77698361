-- The tables and functions that stand in for a file's header, lock and machine, and for SQLite's own functions.

-- Every write locks this row first. Programs of the schemas from oldest to version may use the database.
CREATE TABLE writer (
  id       bigint PRIMARY KEY CHECK (id = 1),
  oldest   bigint NOT NULL,
  version  bigint NOT NULL
);
INSERT INTO writer (id, oldest, version) VALUES (1, 31, 31);

CREATE TABLE schema_steps (version bigint PRIMARY KEY, name text NOT NULL, checksum text NOT NULL, applied_at bigint NOT NULL);

CREATE FUNCTION now_ms() RETURNS bigint RETURN (extract(epoch FROM clock_timestamp()) * 1000)::bigint;

-- One row for each commit, and for each change by another client.
CREATE TABLE commits (
  id     bigint PRIMARY KEY,
  seq    bigint NOT NULL, -- the last sequence number taken
  token  bigint,          -- random; by it a process finds its commit again
  at     bigint NOT NULL DEFAULT now_ms()
);
INSERT INTO commits (id, seq) VALUES (1, 0);
CREATE VIEW sequence AS SELECT 1 AS id, (SELECT seq FROM commits ORDER BY id DESC LIMIT 1) AS value;

-- Acknowledged commits that a process has missed after a failover, until an operator accepts the loss.
CREATE TABLE lost_commits (
  token      bigint PRIMARY KEY, -- of the first
  commits    bigint NOT NULL,
  orders     bigint NOT NULL,
  deliveries bigint NOT NULL DEFAULT 0
);

CREATE TABLE heartbeats (
  holder   text   PRIMARY KEY,
  machine  text   NOT NULL, -- the boot and namespace in which pid counts, or ''
  pid      bigint NOT NULL,
  beats    bigint NOT NULL,
  beat_at  bigint NOT NULL
);

-- Differs once the tables were loaded from a dump, and is the same on a standby.
CREATE FUNCTION tables_origin(OUT origin text) LANGUAGE plpgsql SET search_path FROM CURRENT AS $$
BEGIN
  SELECT oid || ' ' || 'writer'::regclass::oid INTO origin FROM pg_database WHERE datname = current_database();
  IF has_function_privilege('public', 'pg_control_system()', 'EXECUTE') THEN
    origin := origin || ' ' || (pg_control_system()).system_identifier;
  END IF;
END $$;

-- PostgreSQL's timeline changes when a standby is promoted. The second word says whether commits wait for a standby.
CREATE FUNCTION timeline() RETURNS text RETURN left(pg_walfile_name(pg_current_wal_lsn()), 8)
  || CASE current_setting('synchronous_standby_names') WHEN '' THEN ' alone' ELSE ' synchronous' END;

-- Tickets whose effect is running in a relay's own code. If that relay dies, they are charged with the crash.
CREATE UNLOGGED TABLE begun_tickets (ticket_id bigint PRIMARY KEY, holder text NOT NULL);

CREATE TABLE server_state (
  id           bigint PRIMARY KEY CHECK (id = 1),
  origin       text   NOT NULL DEFAULT tables_origin(),
  timeline     text   NOT NULL DEFAULT timeline(),        -- of the last commit
  clock        text   NOT NULL DEFAULT gen_random_uuid(), -- its name, which changes when it jumps
  named_at     bigint NOT NULL DEFAULT now_ms(),
  named_after  bigint NOT NULL DEFAULT 0,                 -- the id in commits at that change
  tickets_gone bigint NOT NULL DEFAULT 0,                 -- deleted from the outbox; ids have gaps, so they can't count tickets
  damage       text   NOT NULL DEFAULT ''                 -- why no order is taken
);
INSERT INTO server_state (id) VALUES (1);
