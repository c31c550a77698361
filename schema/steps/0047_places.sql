-- The place in its line that a ticket had when a person ended it, so that an undo can give it back.
ALTER TABLE outbox ADD COLUMN left_place INTEGER NOT NULL DEFAULT 0;

-- 1: the last request that missed the target never left, so no ticket can be the cause.
ALTER TABLE targets ADD COLUMN unsent INTEGER NOT NULL DEFAULT 0;
