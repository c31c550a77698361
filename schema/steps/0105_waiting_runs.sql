-- A run under max-runs frees its place while it waits for an operator. Its next plan does that.
UPDATE runs SET due = 1, version = version + 1 WHERE waits_for <> '' AND is_limited = 1 AND ended_at IS NULL;

-- A cancellation no longer waits for a pivot of which nothing has happened.
UPDATE runs SET due = 1, version = version + 1 WHERE state = 'running' AND order_cancelled = 1 AND cancelled = 0;

-- A child's steps ask its ancestors about their places and their pivots.
UPDATE runs SET deadline_above = 1 WHERE parent_id IS NOT NULL AND ended_at IS NULL;

-- Operators were told to undo a failed child by hand before they went on without it. So a rerun must not keep its steps.
UPDATE runs SET dismissed = 1 WHERE id IN (SELECT child_id FROM run_steps WHERE child = 'failed' AND child_decision = 'discarded');
