-- Only a SQLite database reads an application's file. The schema for SQLite explains these columns.
ALTER TABLE comanda_app_db ADD COLUMN file_identity text COLLATE "C" NOT NULL DEFAULT '';
ALTER TABLE targets ADD COLUMN takes_string bigint NOT NULL DEFAULT 1;
