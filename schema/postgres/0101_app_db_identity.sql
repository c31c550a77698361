-- Only a SQLite database reads an application's file. The schema for SQLite explains this column.
ALTER TABLE comanda_app_db ADD COLUMN file_identity text COLLATE "C" NOT NULL DEFAULT '';
