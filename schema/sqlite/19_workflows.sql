-- Workflows: their definitions, their runs, and the schedules of periodic tickets. schema/workflow has the planner, and
-- store/runs the statements.

-- Every definition that a run may have. A run keeps the one with which it has started.
CREATE TABLE workflow_definitions (
  digest          TEXT    NOT NULL PRIMARY KEY, -- of definition, as it was first stored
  definition      TEXT    NOT NULL,             -- JSON
  has_undo        INTEGER NOT NULL,
  deadline_ms     INTEGER NOT NULL DEFAULT 0,
  exclusive       TEXT    NOT NULL DEFAULT '',
  settings_digest TEXT    NOT NULL DEFAULT ''   -- the digest that this release gives to the same settings
) STRICT;

-- The definition with which a workflow's new runs start, as the last start has set it.
CREATE TABLE workflows (
  name     TEXT    NOT NULL PRIMARY KEY,
  digest   TEXT    NOT NULL REFERENCES workflow_definitions (digest),
  removed  INTEGER NOT NULL DEFAULT 0, -- no running process had it at the last deployment
  max_runs INTEGER NOT NULL DEFAULT 0  -- of that definition; it applies to the earlier runs that are queued too
) STRICT, WITHOUT ROWID;

-- A run of a workflow. The ticket that has started it holds its key, its aggregate and its input.
CREATE TABLE runs (
  id                  INTEGER NOT NULL PRIMARY KEY REFERENCES outbox (id),
  workflow            TEXT    NOT NULL,
  digest              TEXT    NOT NULL,            -- of its definition
  state               TEXT    NOT NULL DEFAULT 'running'
                      CONSTRAINT runs_state CHECK (
                        state = 'running'
                        OR state = 'rolling_back'
                        OR state = 'completed'
                        OR state = 'failed'
                        OR state = 'rolled_back'
                        OR state = 'cancelled'
                      ),
  cancelled           INTEGER NOT NULL DEFAULT 0,  -- if it is still running, it ends as failed without a rollback
  failed_step         TEXT    NOT NULL DEFAULT '',
  incomplete          INTEGER NOT NULL DEFAULT 0,  -- a person has discarded an undo
  waits_for           TEXT    NOT NULL DEFAULT '', -- why it needs a person, as a code; the next four say where
  waits_step          TEXT    NOT NULL DEFAULT '',
  waits_item          INTEGER NOT NULL DEFAULT 0,
  waits_undo          INTEGER NOT NULL DEFAULT 0,
  waits_detail        TEXT    NOT NULL DEFAULT '',
  due                 INTEGER NOT NULL DEFAULT 1,  -- it has changed since it was last planned
  version             INTEGER NOT NULL DEFAULT 0,  -- counts those changes, so that an outdated plan is not stored
  held                INTEGER NOT NULL DEFAULT 0,  -- after a restore, until a person continues or cancels it
  doubted_seq         INTEGER NOT NULL DEFAULT 0,  -- not 0: a lost database may have gone on with it since then
  unplanned_in_doubt  INTEGER NOT NULL DEFAULT 0,  -- that database may have started further steps
  started_at          INTEGER NOT NULL,
  ended_at            INTEGER,
  ended_seq           INTEGER NOT NULL DEFAULT 0,
  order_cancelled     INTEGER NOT NULL DEFAULT 0,  -- a cancellation that no operator has made; a pivot can delay or prevent it
  stale_payloads      INTEGER NOT NULL DEFAULT 0,  -- its buyer has changed since it was last planned
  plan_crashes        INTEGER NOT NULL DEFAULT 0,  -- processes that have died while planning it, since its last whole plan
  refreshed_seq       INTEGER NOT NULL DEFAULT 0,  -- when it last got another definition
  cancelled_by        TEXT    NOT NULL DEFAULT '', -- with order_cancelled: 'ticket', 'deadline', 'parent', 'exclusive', 'filter', or '' for its order
  output              TEXT,                        -- JSON, once it is completed, if its definition has an expression for that
  parent_id           INTEGER,                     -- the run whose step has started it, or its chain
  root_id             INTEGER,                     -- its topmost ancestor; NULL without a parent
  descendants         INTEGER NOT NULL DEFAULT 0,  -- of a root: the children that its tree has planned
  first_id            INTEGER,                     -- the first run of its chain, which may be pruned; NULL in that run
  first_key           TEXT,                        -- that run's key; likewise
  previous_id         INTEGER,                     -- the run before it in its chain
  next_id             INTEGER,                     -- the run after it
  iteration           INTEGER NOT NULL DEFAULT 1,  -- its number in its chain
  continued           INTEGER NOT NULL DEFAULT 0,  -- an operator has let its tree or chain go on since the last restore
  exclusive_to        TEXT,                        -- the key of its queue: its aggregate if it is exclusive, or its value of max-runs-by
  queue_place         INTEGER NOT NULL DEFAULT 0,  -- its place in its queue; 0 during its turn, and -1 while it is idle under max-runs
  deadline_above      INTEGER NOT NULL DEFAULT 0,  -- an ancestor can hold its steps: it has a deadline or max-runs, or its step is a pivot
  has_ended           INTEGER NOT NULL DEFAULT 0,  -- at least once; a late success may take its rollback up again
  erased              INTEGER NOT NULL DEFAULT 0,  -- its customer was forgotten, or a part of its tree was pruned
  stalled             INTEGER NOT NULL DEFAULT 0,  -- it has stopped, and has awaited the outcome of a step for an hour
  cancelled_late      INTEGER NOT NULL DEFAULT 0,  -- a cancellation has found it rolling back after a failure
  called_off          INTEGER NOT NULL DEFAULT 0,  -- an operator has cancelled it during a rollback that had another cause
  rerun_key           TEXT,                        -- of the ticket that starts it again
  has_lost_row        INTEGER NOT NULL DEFAULT 0,  -- of a root: a step of its tree has lost its row in comanda_tx_results
  dismissed           INTEGER NOT NULL DEFAULT 0,  -- an operator has put its steps right by hand
  kept_digest         TEXT    NOT NULL DEFAULT '', -- its rerun keeps what is done, and was confirmed under this definition
  kept_from           INTEGER,                     -- of such a rerun: the run that it repeats
  definition_changed  INTEGER NOT NULL DEFAULT 0,  -- such a rerun has found another definition at its start, and waits
  is_limited          INTEGER NOT NULL DEFAULT 0,  -- it has started under max-runs
  may_have_branched   INTEGER NOT NULL DEFAULT 0,  -- in a lost database: see store/runs/open_choices.go
  holds_undos         INTEGER NOT NULL DEFAULT 0,  -- an undo in its tree waits for one of its requests: see store/runs/beside.go
  accepted_beside     TEXT    NOT NULL DEFAULT '', -- the done steps of other runs in spite of which an operator has continued its rollback
  open_choice         TEXT    NOT NULL DEFAULT '', -- JSON: why its tree may have branched
  CONSTRAINT runs_ended_has_time CHECK ((state = 'running' OR state = 'rolling_back') = (ended_at IS NULL))
) STRICT;

-- The runs to plan.
CREATE INDEX runs_due ON runs (workflow, id) WHERE due = 1;

-- The runs that need a person.
CREATE INDEX runs_waiting ON runs (id) WHERE waits_for <> '';

-- Lists runs.
CREATE INDEX runs_by_state ON runs (state, workflow, id);

-- The number of runs by workflow and state.
CREATE TABLE run_counts (
  workflow  TEXT    NOT NULL,
  state     TEXT    NOT NULL,
  n         INTEGER NOT NULL,
  PRIMARY KEY (workflow, state)
) STRICT, WITHOUT ROWID;

-- The tickets of a run, and its steps that needed none.
CREATE TABLE run_steps (
  run_id            INTEGER NOT NULL REFERENCES runs (id),
  step              TEXT    NOT NULL,
  undo              INTEGER NOT NULL,
  item              INTEGER NOT NULL,            -- the index of its element, or 0
  ticket_id         INTEGER UNIQUE REFERENCES outbox (id),
  passed            TEXT    NOT NULL DEFAULT '', -- its status if it has no ticket, or done_late for a signal that is only compensated
  refusal_is_final  INTEGER NOT NULL DEFAULT 0,  -- no person may retry it after one
  element           TEXT    NOT NULL DEFAULT '', -- JSON, if an undo may need it
  result            TEXT,                        -- JSON; NULL until the ticket is done, and if the result is missing
  pivot             INTEGER NOT NULL DEFAULT 0,
  acknowledged      INTEGER NOT NULL DEFAULT 0,  -- an operator has seen it done, and has cancelled the run or continued its rollback
  certainly_unsent  INTEGER NOT NULL DEFAULT 0,  -- no database that was lost before it was planned can have sent it
  verdict           TEXT    NOT NULL DEFAULT '', -- of its fail-when: passes or fails
  child_id          INTEGER,                     -- the run that its ticket has started, or the newest of that chain
  child             TEXT    NOT NULL DEFAULT '', -- the outcome of that run
  child_decision    TEXT    NOT NULL DEFAULT '', -- discarded or done, for a child that has ended without completing
  unreached_seq     INTEGER NOT NULL DEFAULT 0,  -- no database that was lost before this can have completed that child
  known             INTEGER NOT NULL DEFAULT 0,  -- its outcome calls no operator: see store/runs/uncompensated.go
  stale_payload     INTEGER NOT NULL DEFAULT 0,  -- a refresh has changed its expression, and no plan has rebuilt it yet
  tx_row            TEXT    NOT NULL DEFAULT '', -- of its row in comanda_tx_results: see store/runs/lost_rows.go
  at_rerun          TEXT    NOT NULL DEFAULT '', -- kept or seen: see store/runs/rerun_keep.go
  kept_from         INTEGER,                     -- the earlier run in which it was done or skipped
  kept_ticket       INTEGER,                     -- its ticket there; passed is done then
  elements          INTEGER NOT NULL DEFAULT 0,  -- with kept_ticket: how many tickets its step had there
  began_at          INTEGER NOT NULL DEFAULT 0,  -- of a wait for a signal; 0 before schema 109
  PRIMARY KEY (run_id, step, undo, item),
  CONSTRAINT run_steps_ticket_or_passed CHECK ((ticket_id IS NOT NULL) = (passed = '' OR passed = 'done_late'))
) STRICT;

-- Tells whether a run has passed its pivot.
CREATE INDEX run_steps_pivots ON run_steps (run_id) WHERE pivot = 1;

-- Finds the children of a run.
CREATE INDEX runs_by_parent ON runs (parent_id) WHERE parent_id IS NOT NULL;

-- Finds the newest run of a chain.
CREATE INDEX runs_newest ON runs (first_key) WHERE first_key IS NOT NULL AND next_id IS NULL;

-- Finds the runs of a queue that are under way, and those behind them.
CREATE INDEX runs_exclusive ON runs (exclusive_to, workflow, queue_place) WHERE exclusive_to IS NOT NULL AND ended_at IS NULL;
CREATE INDEX runs_by_start ON runs (started_at, id);

-- Finds the newest run that has held an aggregate. The addition keeps other queries from using it.
CREATE INDEX comanda_runs_begun ON runs (exclusive_to, workflow, id)
  WHERE exclusive_to IS NOT NULL AND queue_place + 0 = 0 AND first_id IS NULL;

-- Finds the run that a rerun repeats.
CREATE INDEX comanda_runs_by_rerun ON runs (rerun_key) WHERE rerun_key IS NOT NULL;

-- Finds a cancellation by the key of its run before it is dispatched. Its payload is {"run": "KEY"}. The key is cut out with string
-- functions, since every client that inserts a ticket compiles this expression, and its SQLite may lack those for JSON. A payload
-- with a backslash, or a long one, stands under ''.
CREATE INDEX comanda_open_cancellations ON outbox (
  (status || ''),
  (CASE WHEN instr(payload, char(92)) > 0 OR length(payload) > 600 THEN ''
    ELSE trim(trim(substr(payload, instr(payload, ':') + 1), ' }' || char(9, 10, 13)), '"') END),
  due_at
) WHERE processed_at IS NULL AND effect_type || '' = 'comanda.cancel';

-- The signals and cancellations that no step has taken, by the key of a run that need not have started.
CREATE TABLE run_signals (
  ticket_id  INTEGER NOT NULL PRIMARY KEY REFERENCES outbox (id) ON DELETE CASCADE,
  run_key    TEXT    NOT NULL,
  name       TEXT    NOT NULL, -- '' for a cancellation
  kept       INTEGER NOT NULL  -- 1: it is the first with its name, and the run's plans see it while it is pending
) STRICT;

-- Finds the signals of a run.
CREATE INDEX run_signals_by_run ON run_signals (run_key, kept);

-- The timeouts of waiting steps, and the deadlines of runs.
CREATE TABLE run_timers (
  run_id     INTEGER NOT NULL REFERENCES runs (id) ON DELETE CASCADE,
  step       TEXT    NOT NULL, -- '' for the deadline, '.' for a timer that only has the run planned, '!' for one that sets stalled
  due_at     INTEGER NOT NULL,
  length_ms  INTEGER NOT NULL,
  PRIMARY KEY (run_id, step)
) STRICT;

-- Finds the next timer.
CREATE INDEX run_timers_due ON run_timers (due_at);

-- Counts the steps that wait for a signal.
CREATE INDEX run_steps_waiting ON run_steps (run_id) WHERE passed = 'waiting';

-- Tells whether a step still has a running child.
CREATE INDEX run_steps_running_children ON run_steps (run_id, step) WHERE child = 'running';

-- Finds the copies that reruns have of a step.
CREATE INDEX comanda_kept_steps ON run_steps (kept_ticket) WHERE kept_ticket IS NOT NULL;

-- The payloads of steps that hold personal data. They stand apart from the outbox for the same reason as private_letters.
CREATE TABLE private_payloads (
  ticket_id  INTEGER PRIMARY KEY REFERENCES outbox (id) ON DELETE CASCADE,
  payload    TEXT    NOT NULL
) STRICT;

-- The sliding windows of wide steps. A ticket is open if it has one of its window's slots, waiting if it is held back for
-- one, retrying if it has had its turn and is still under way, and parked if it needs an operator.
CREATE TABLE step_windows (
  ticket_id  INTEGER NOT NULL PRIMARY KEY REFERENCES outbox (id) ON DELETE CASCADE,
  window_id  INTEGER NOT NULL,           -- shared by the tickets of one step, or of its undo
  size       INTEGER NOT NULL,           -- the most tickets that may be open
  parallel   INTEGER NOT NULL,           -- the most tickets that may be open or retrying; 0 is no limit
  state      TEXT    NOT NULL DEFAULT 'waiting'
             CONSTRAINT step_windows_state CHECK (state = 'waiting' OR state = 'open' OR state = 'retrying' OR state = 'parked'),
  opened_at  INTEGER NOT NULL DEFAULT 0, -- when it got its slot, or a little earlier
  behind_id  INTEGER NOT NULL DEFAULT 0  -- the newest ticket at that time, behind which it stands in the queue
) STRICT;

-- Counts a window's open tickets, and finds its next one.
CREATE INDEX step_windows_by_state ON step_windows (window_id, state, ticket_id);

-- Makes a ticket due when it gets a slot.
CREATE TRIGGER step_windows_opened AFTER UPDATE OF opened_at ON step_windows
BEGIN
  UPDATE outbox
  SET due_at = max(not_before, NEW.opened_at),
    detail = CASE cause WHEN 'outside_window' THEN '' ELSE detail END,
    cause = CASE cause WHEN 'outside_window' THEN '' ELSE cause END
  WHERE id = NEW.ticket_id AND due_at = 4611686018427387904;
END;

-- The schedules of [[periodic]], as the last start has set them.
CREATE TABLE periodic (
  name         TEXT    NOT NULL PRIMARY KEY,
  cron         TEXT    NOT NULL,
  zone         TEXT    NOT NULL, -- 'Local' is that of a server's machine, and '' that of a relay's
  effect_type  TEXT    NOT NULL,
  served_at    INTEGER NOT NULL, -- no slot up to this time gets a ticket any more
  zone_rules   TEXT    NOT NULL DEFAULT '', -- that machine's zone, as a TZif file in base64
  overlap      TEXT    NOT NULL DEFAULT '',
  last_key     TEXT    NOT NULL DEFAULT '', -- of its latest ticket
  role         TEXT    NOT NULL DEFAULT ''  -- of the process that has set it: 'server', 'relay' or 'library'
) STRICT, WITHOUT ROWID;

-- The workflows, schedules and rules of each running process.
CREATE TABLE deployments (
  holder    TEXT    NOT NULL PRIMARY KEY,
  start     INTEGER NOT NULL, -- counts the starts; the highest one wins
  settings  TEXT    NOT NULL  -- JSON
) STRICT;

-- Marks a run as due in the transaction that changes one of its tickets, whichever program does that. Every end of a ticket
-- and every piece of news sets one of these two columns, and a claim sets neither. Two changes can't alter the plan, and are
-- left out so that a step with many elements is not planned once for each: a backoff in a run that goes forward, and a
-- success while the step's last element is still pending.
CREATE TRIGGER outbox_step_changed AFTER UPDATE OF processed_at, cause_args ON outbox
WHEN NEW.idempotency_key > 'comanda.step:' AND NEW.idempotency_key < 'comanda.step;' AND NEW.status <> 'processing'
BEGIN
  UPDATE runs
  SET due = 1, version = version + 1
  WHERE id = (SELECT run_id FROM run_steps WHERE ticket_id = NEW.id)
    AND state <> 'completed'
    AND state <> 'failed'
    AND NOT (OLD.status = 'processing' AND NEW.status = 'pending' AND state = 'running' AND cancelled = 0 AND order_cancelled = 0 AND failed_step = '')
    AND NOT (
      OLD.status = 'processing'
      AND NEW.status = 'done'
      AND EXISTS (
        SELECT 1
        FROM outbox
        WHERE status || '' = 'pending'
          AND id = (
            SELECT (
              SELECT ticket_id
              FROM run_steps
              WHERE run_id = own.run_id AND step = own.step AND undo = own.undo
              ORDER BY item DESC
              LIMIT 1
            )
            FROM run_steps AS own
            WHERE own.ticket_id = NEW.id
          )
      )
    );
END;

-- Moves a window on in the transaction that changes one of its tickets, whichever program does that. A child run keeps
-- its slot until its last plan.
CREATE TRIGGER outbox_window_moves AFTER UPDATE OF processed_at, cause_args ON outbox
WHEN NEW.idempotency_key > 'comanda.step:' AND NEW.idempotency_key < 'comanda.step;' AND NEW.status <> 'processing'
  AND EXISTS (SELECT 1 FROM step_windows WHERE ticket_id = NEW.id)
  AND NOT EXISTS (SELECT 1 FROM runs WHERE id = NEW.id)
BEGIN
  -- A ticket gives up its slot after its first attempt. It counts towards parallel until it ends or needs an operator.
  UPDATE step_windows
  SET state = CASE
    WHEN NEW.status <> 'pending' THEN 'parked'
    WHEN parallel > 0 AND state = 'parked' THEN 'waiting'
    WHEN NEW.due_at = 4611686018427387904 THEN state
    WHEN state = 'open' AND OLD.status = 'pending' THEN state
    WHEN parallel > 0 AND state = 'waiting' THEN state
    WHEN parallel > 0 THEN 'retrying'
    ELSE 'parked'
  END
  WHERE ticket_id = NEW.id;

  -- An operator's retry keeps to the limit.
  UPDATE outbox
  SET due_at = 4611686018427387904, detail = 'it waits for earlier elements of its step', cause = 'outside_window'
  WHERE id = NEW.id AND due_at <> 4611686018427387904 AND (SELECT state FROM step_windows WHERE ticket_id = NEW.id) = 'waiting';

  UPDATE outbox SET due_at = 0 WHERE id = NEW.id AND NEW.status <> 'pending' AND NEW.due_at = 4611686018427387904;

  -- The next ticket takes a free slot. The earlier of two times has passed even if the clock was set in between.
  UPDATE step_windows
  SET state = 'open',
    opened_at = max(1, min(coalesce(OLD.claimed_at, 1), coalesce(NEW.processed_at, NEW.due_at))),
    behind_id = (SELECT max(id) FROM outbox)
  WHERE ticket_id = (
    SELECT (SELECT min(ticket_id) FROM step_windows WHERE window_id = own.window_id AND state = 'waiting')
    FROM step_windows AS own
    WHERE own.ticket_id = NEW.id
      AND own.size > (SELECT count(*) FROM step_windows WHERE window_id = own.window_id AND state = 'open')
      AND (
        own.parallel = 0
        OR own.parallel > (SELECT count(*) FROM step_windows WHERE window_id = own.window_id AND state IN ('open', 'retrying'))
      )
  );

  DELETE FROM step_windows
  WHERE ticket_id = NEW.id AND state = 'parked' AND (parallel = 0 OR NEW.status = 'done' OR NEW.status = 'discarded');
END;

-- Counts a new run.
CREATE TRIGGER runs_counts_new AFTER INSERT ON runs
BEGIN
  INSERT INTO run_counts (workflow, state, n) VALUES (NEW.workflow, NEW.state, 1)
  ON CONFLICT (workflow, state) DO UPDATE SET n = n + 1;
END;

-- Counts a run under its new state.
CREATE TRIGGER runs_counts_move AFTER UPDATE OF state ON runs
WHEN NEW.state <> OLD.state
BEGIN
  UPDATE run_counts SET n = n - 1 WHERE workflow = OLD.workflow AND state = OLD.state;
  INSERT INTO run_counts (workflow, state, n) VALUES (NEW.workflow, NEW.state, 1)
  ON CONFLICT (workflow, state) DO UPDATE SET n = n + 1;
END;

-- Takes a pruned run out of the counts.
CREATE TRIGGER runs_counts_gone AFTER DELETE ON runs
BEGIN
  UPDATE run_counts SET n = n - 1 WHERE workflow = OLD.workflow AND state = OLD.state;
END;

-- The runs of workflows, for an application that reads a run's state by its key.
CREATE VIEW runs_v AS
SELECT
  r.id,
  o.idempotency_key,
  r.workflow,
  o.aggregate_id,
  r.state,
  r.waits_for,
  r.failed_step,
  r.incomplete,
  o.payload AS input,
  strftime('%Y-%m-%dT%H:%M:%fZ', r.started_at / 1000.0, 'unixepoch') AS started_at,
  strftime('%Y-%m-%dT%H:%M:%fZ', r.ended_at / 1000.0, 'unixepoch') AS ended_at,
  r.output,
  (SELECT strftime('%Y-%m-%dT%H:%M:%fZ', due_at / 1000.0, 'unixepoch') FROM run_timers WHERE run_id = r.id AND step = '') AS deadline_at,
  r.parent_id,
  r.first_key,
  r.iteration,
  r.next_id,
  CASE WHEN r.queue_place > 0 AND r.state = 'running' THEN 1 ELSE 0 END AS queued,
  CASE r.cancelled WHEN 1 THEN r.cancelled_by ELSE '' END AS cancelled_by,
  CASE (SELECT status FROM outbox WHERE idempotency_key = r.rerun_key) WHEN 'discarded' THEN NULL ELSE r.rerun_key END AS rerun_key,
  CASE r.is_limited WHEN 1 THEN r.exclusive_to END AS limit_value
FROM runs AS r
JOIN outbox AS o ON o.id = r.id;

-- The steps of those runs, with their results. status is that of the ticket, or else
-- skipped, empty, waiting, timed_out or discarded. A child run has the status that a ticket in its place would have.
CREATE VIEW run_steps_v AS
SELECT
  s.run_id,
  started.idempotency_key AS run_key,
  s.step,
  s.item,
  s.undo,
  s.ticket_id,
  CASE
    WHEN s.child = '' THEN coalesce(t.status, s.passed)
    WHEN s.child = 'completed' THEN 'done'
    WHEN s.child_decision <> '' THEN s.child_decision
    WHEN s.child = 'running' THEN 'processing'
    WHEN s.child = 'waiting' OR s.child = 'failed' THEN 'review'
    ELSE 'dead'
  END AS status,
  s.result,
  (SELECT strftime('%Y-%m-%dT%H:%M:%fZ', due_at / 1000.0, 'unixepoch') FROM run_timers WHERE run_id = s.run_id AND step = s.step) AS timeout_at,
  s.child_id
FROM run_steps AS s
JOIN outbox AS started ON started.id = s.run_id
LEFT JOIN outbox AS t ON t.id = s.ticket_id;
