-- The shop's time of a sale's newest version, so that an older one that comes late changes nothing. 0: it has given none.

ALTER TABLE sales ADD COLUMN as_of INTEGER NOT NULL DEFAULT 0;
