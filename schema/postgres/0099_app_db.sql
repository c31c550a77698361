-- Only a SQLite database reads an application's file, so this table stays empty. The schema for SQLite explains it.
CREATE TABLE comanda_app_db (
  id           bigint NOT NULL PRIMARY KEY,
  path         text COLLATE "C" NOT NULL,
  state        text COLLATE "C" NOT NULL
               CONSTRAINT comanda_app_db_state CHECK (
                 id = 1 AND (state = 'unseen' OR state = 'undecided' OR state = 'skipping' OR state = 'reading')
               ),
  last_id      bigint NOT NULL,
  last_digest  text COLLATE "C" NOT NULL,
  read_epoch   bigint NOT NULL
);
