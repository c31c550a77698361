-- The step of a file explains the columns.

ALTER TABLE sources
  ADD COLUMN pace_ms     bigint NOT NULL DEFAULT 0,
  ADD COLUMN gap_from    bigint NOT NULL DEFAULT 0,
  ADD COLUMN gap_to      bigint NOT NULL DEFAULT 0,
  ADD COLUMN list_denied text COLLATE "C" NOT NULL DEFAULT '';
