-- The inode and the schema version of the application's file at the last read, which show that it was replaced. '' until then.
ALTER TABLE comanda_app_db ADD COLUMN file_identity TEXT NOT NULL DEFAULT '';
