-- The inode and the schema version of the application's file at the last read, which show that it was replaced. '' until then.
ALTER TABLE comanda_app_db ADD COLUMN file_identity TEXT NOT NULL DEFAULT '';

-- Any process may read the application's file, and must know which Go tasks get a JSON string as it is.
ALTER TABLE targets ADD COLUMN takes_string INTEGER NOT NULL DEFAULT 1;
