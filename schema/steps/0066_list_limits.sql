-- What a source's list can't do: bring an order at once, go back for ever, and show what its key may not read.

ALTER TABLE sources ADD COLUMN pace_ms     INTEGER NOT NULL DEFAULT 0;  -- the longest time between two reads; 0 without a list
ALTER TABLE sources ADD COLUMN gap_from    INTEGER NOT NULL DEFAULT 0;  -- the time that the vendor's list no longer had, until a person has seen to it
ALTER TABLE sources ADD COLUMN gap_to      INTEGER NOT NULL DEFAULT 0;
ALTER TABLE sources ADD COLUMN list_denied TEXT    NOT NULL DEFAULT ''; -- why its list of refunds or disputes is not read
