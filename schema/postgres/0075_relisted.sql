-- The first complete read of a source's list after a restore, which tells old orders from new ones without a clock.

ALTER TABLE sources ADD COLUMN relisted_epoch bigint NOT NULL DEFAULT 0;
ALTER TABLE sources ADD COLUMN relisted_through bigint NOT NULL DEFAULT 0;

-- The lists were read after earlier restores, although no row says when.
UPDATE sources SET relisted_epoch = (SELECT coalesce(max(id), 0) FROM epochs WHERE caught_up_seq IS NOT NULL OR began_at < sources.pulled_at);
