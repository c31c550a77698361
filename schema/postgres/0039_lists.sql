ALTER TABLE sources
  ADD COLUMN by_list         bigint NOT NULL DEFAULT 0,
  ADD COLUMN pull_failures   bigint NOT NULL DEFAULT 0,
  ADD COLUMN missed_webhooks bigint NOT NULL DEFAULT 0,
  ADD COLUMN count_from      bigint NOT NULL DEFAULT 0;
