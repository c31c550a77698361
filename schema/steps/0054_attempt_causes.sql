-- The causes of two more sentences, as step 53 gave one to a ticket's. Only pages read them, so an older row needs none.
ALTER TABLE attempts ADD COLUMN cause TEXT NOT NULL DEFAULT '';
ALTER TABLE attempts ADD COLUMN cause_args TEXT NOT NULL DEFAULT '';

-- Of paused_why, where an answer has paused the target.
ALTER TABLE targets ADD COLUMN paused_cause TEXT NOT NULL DEFAULT '';
ALTER TABLE targets ADD COLUMN paused_cause_args TEXT NOT NULL DEFAULT '';
