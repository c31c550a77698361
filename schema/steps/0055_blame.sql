-- What tells a ticket's trouble from its target's. A ticket from before this step counts as one that has never failed.

-- The sequence number of the ticket's last request that its target has not taken; 0 if there was none.
ALTER TABLE outbox ADD COLUMN failed_seq INTEGER NOT NULL DEFAULT 0;
-- 1 once it has failed before and after another ticket's success.
ALTER TABLE outbox ADD COLUMN fails_alone INTEGER NOT NULL DEFAULT 0;
-- The order in which tickets that have failed take turns as probes. The concatenation keeps other statements from it.
CREATE INDEX outbox_failed ON outbox (effect_type, failed_seq) WHERE failed_seq > 0 AND status || '' = 'pending';

-- The newest failed_seq of the target's tickets. While admitted_seq is below it, a success raises admitted_seq.
ALTER TABLE targets ADD COLUMN failed_seq INTEGER NOT NULL DEFAULT 0;
-- 1 from a 429 until a probe gets another answer.
ALTER TABLE targets ADD COLUMN busy INTEGER NOT NULL DEFAULT 0;
-- Which ticket the next probe takes: 0 the newest untried one, 1 the oldest, 2 the newest since a person has asked for it.
ALTER TABLE targets ADD COLUMN probe_turn INTEGER NOT NULL DEFAULT 0;
-- 1 while probes are rare because each may leave a send for a person to clear up.
ALTER TABLE targets ADD COLUMN cautious INTEGER NOT NULL DEFAULT 0;
