-- A restore that has read the replaced file knows the path of each run. Otherwise it compares their definitions with those of the backup.
ALTER TABLE epochs ADD COLUMN compared bigint NOT NULL DEFAULT 0;
ALTER TABLE epochs ADD COLUMN workflows text COLLATE "C" NOT NULL DEFAULT 'null';

-- Why a run may have taken another branch in a lost database.
ALTER TABLE runs ADD COLUMN open_choice text COLLATE "C" NOT NULL DEFAULT '';
