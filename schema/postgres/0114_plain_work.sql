-- Plain work takes the write lock shared, so that the commits of several servers share their syncs. Every other write takes that
-- lock alone, and so never sees plain work half done. See store/DESIGN.md.

-- One row for each plain commit. seq is its last sequence number. The three arrays have what it adds to the counts: the state
-- 'done' is that of tickets, and any other that of runs. A row without them bars the token of a commit that was given up.
CREATE TABLE comanda_plain_commits (
  token     bigint PRIMARY KEY,
  seq       bigint NOT NULL,
  at        bigint NOT NULL DEFAULT now_ms(),
  names     text[],
  states    text[],
  counts    bigint[],
  ends_fold boolean NOT NULL DEFAULT false -- this row and all below it have been added to ticket_counts and run_counts
) WITH (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 50000);
CREATE INDEX comanda_plain_commits_seq ON comanda_plain_commits (seq);
CREATE INDEX comanda_plain_commits_folds ON comanda_plain_commits (seq) WHERE ends_fold;

-- Plain work draws its sequence numbers here. With a cache, a session would draw some below the newest row of commits.
CREATE SEQUENCE comanda_numbers MINVALUE 0 CACHE 1 OWNED BY comanda_plain_commits.seq;
SELECT setval('comanda_numbers', value) FROM sequence;

CREATE FUNCTION comanda_pass_numbers() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS $$
BEGIN
  PERFORM setval('comanda_numbers', NEW.seq) FROM comanda_numbers WHERE last_value < NEW.seq OR NOT is_called;
  RETURN NULL;
END $$;
CREATE TRIGGER commits_pass_numbers AFTER INSERT ON commits FOR EACH ROW EXECUTE FUNCTION comanda_pass_numbers();

CREATE VIEW comanda_unfolded AS SELECT * FROM comanda_plain_commits
  WHERE seq > coalesce((SELECT seq FROM comanda_plain_commits WHERE ends_fold ORDER BY seq DESC LIMIT 1), 0);

CREATE VIEW comanda_unfolded_counts AS SELECT name COLLATE "C" AS name, state COLLATE "C" AS state, n
  FROM comanda_unfolded, unnest(names, states, counts) AS change (name, state, n);

-- These have the exact counts at any moment.
CREATE OR REPLACE VIEW comanda_ticket_counts AS SELECT effect_type, status, sum(n)::bigint AS n
  FROM (SELECT effect_type, status, n FROM ticket_counts UNION ALL SELECT * FROM comanda_unfolded_counts WHERE state = 'done') AS parts
  GROUP BY effect_type, status;
CREATE VIEW comanda_run_counts AS SELECT workflow, state, sum(n)::bigint AS n
  FROM (SELECT workflow, state, n FROM run_counts UNION ALL SELECT * FROM comanda_unfolded_counts WHERE state <> 'done') AS parts
  GROUP BY workflow, state;

-- The lock's first key spells "coma", and its second differs for each schema. A plain session waits only 20 ms for anything else.
CREATE FUNCTION comanda_plain_lock() RETURNS void LANGUAGE plpgsql SET lock_timeout = '1s' AS $$
BEGIN
  PERFORM pg_advisory_xact_lock_shared(1668246881, 'writer'::regclass::oid::int);
END $$;

-- No plain transaction is open under this lock, so the numbers of those that have committed become part of the sequence.
CREATE OR REPLACE FUNCTION comanda_write_lock() RETURNS boolean LANGUAGE plpgsql SECURITY DEFINER SET enable_seqscan = off SET jit = off AS $$
DECLARE oldest bigint; newest bigint; sees_all boolean := current_setting('transaction_isolation') = 'read committed';
BEGIN
  IF current_setting('comanda.plain', true) = 'on' THEN -- a user's trigger has made the work more than plain
    PERFORM overtaken();
  END IF;
  PERFORM pg_advisory_xact_lock(1668246881, 'writer'::regclass::oid::int);
  SELECT min(seq), max(seq) INTO oldest, newest FROM comanda_unfolded;
  IF newest IS NOT NULL THEN
    -- A client whose snapshot is older than the lock may miss some commits, so it folds none. It only gets the rows that it may change.
    WITH changes AS MATERIALIZED (SELECT name, state, sum(n) * sees_all::int AS n FROM comanda_unfolded_counts GROUP BY name, state),
    of_tickets AS (INSERT INTO ticket_counts (effect_type, status, n) SELECT * FROM changes WHERE state = 'done'
      ON CONFLICT (effect_type, status) DO UPDATE SET n = ticket_counts.n + excluded.n),
    of_runs AS (INSERT INTO run_counts (workflow, state, n) SELECT * FROM changes WHERE state <> 'done'
      ON CONFLICT (workflow, state) DO UPDATE SET n = run_counts.n + excluded.n)
    UPDATE comanda_plain_commits SET ends_fold = true WHERE seq = newest AND sees_all;
  END IF;
  IF NOT sees_all THEN
    SELECT last_value INTO newest FROM comanda_numbers;
  ELSIF newest / 2048 > oldest / 2048 OR newest - oldest > 1024 THEN -- about once in 500 tickets
    PERFORM raise_floors();
  END IF;
  IF newest IS NOT NULL THEN
    INSERT INTO commits (id, seq) SELECT id + 1, newest FROM commits WHERE id = (SELECT max(id) FROM commits) AND seq < newest;
  END IF;
  RETURN true;
END $$;

-- These run with the owner's rights, so a role needs no new grant. A client's temporary table must not stand in for one of the schema.
DO $$ BEGIN
  EXECUTE format('ALTER FUNCTION comanda_pass_numbers SET search_path = %I, pg_temp', current_schema());
  EXECUTE format('ALTER FUNCTION comanda_write_lock SET search_path = %I, pg_temp', current_schema());
END $$;

-- The functions that lock the row of writer take the new lock first.
DO $$ DECLARE locker regproc; BEGIN
  FOREACH locker IN ARRAY ARRAY['admit_tickets', 'next_seq', 'lower_floor']::regproc[] LOOP
    EXECUTE replace(pg_get_functiondef(locker), 'FROM writer WHERE id = 1 FOR UPDATE', 'FROM writer WHERE id = 1 AND comanda_write_lock() FOR UPDATE');
  END LOOP;
END $$;

-- These triggers write rows that all tickets share. Plain work notes its counts itself, and refuses a ticket that has a line.
CREATE OR REPLACE TRIGGER outbox_gives_way AFTER UPDATE ON outbox REFERENCING OLD TABLE AS old_rows NEW TABLE AS new_rows FOR EACH STATEMENT
  WHEN (current_setting('comanda.plain', true) IS DISTINCT FROM 'on') EXECUTE FUNCTION give_way_together();
CREATE OR REPLACE TRIGGER outbox_new AFTER INSERT ON outbox FOR EACH ROW
  WHEN (NEW.status NOT IN ('pending', 'processing') AND (NEW.seq = 0 OR current_setting('comanda.plain', true) IS DISTINCT FROM 'on'))
  EXECUTE FUNCTION count_ticket();
CREATE OR REPLACE TRIGGER outbox_lines_up AFTER INSERT ON outbox FOR EACH ROW
  WHEN (NEW.seq <> 0 AND NEW.effect_type <> 'inventory_sync' AND NEW.effect_type <> 'issue_refund'
    AND current_setting('comanda.plain', true) IS DISTINCT FROM 'on') EXECUTE FUNCTION line_up();
CREATE OR REPLACE TRIGGER runs_counts_new AFTER INSERT ON runs REFERENCING NEW TABLE AS new_rows FOR EACH STATEMENT
  WHEN (current_setting('comanda.plain', true) IS DISTINCT FROM 'on') EXECUTE FUNCTION count_new_runs();
CREATE OR REPLACE TRIGGER runs_counts_move AFTER UPDATE OF state ON runs FOR EACH ROW
  WHEN (NEW.state <> OLD.state AND current_setting('comanda.plain', true) IS DISTINCT FROM 'on') EXECUTE FUNCTION count_runs();
