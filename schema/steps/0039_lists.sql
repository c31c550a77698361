-- A source may have its orders from the vendor's list alone, or because its webhook has fallen silent.
ALTER TABLE sources ADD COLUMN by_list         INTEGER NOT NULL DEFAULT 0; -- 1: it has no webhook
ALTER TABLE sources ADD COLUMN pull_failures   INTEGER NOT NULL DEFAULT 0; -- in a row
ALTER TABLE sources ADD COLUMN missed_webhooks INTEGER NOT NULL DEFAULT 0; -- orders that only the list has brought since the last webhook
ALTER TABLE sources ADD COLUMN count_from      INTEGER NOT NULL DEFAULT 0; -- the first delivery that is not counted yet
