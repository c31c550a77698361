-- The application's own SQLite file, whose table comanda_outbox this database reads. It has one row at most.
CREATE TABLE comanda_app_db (
  id           INTEGER NOT NULL PRIMARY KEY,
  path         TEXT    NOT NULL,
  -- unseen: not read yet; undecided: it had rows at the first look; skipping: an operator has chosen only new rows
  state        TEXT    NOT NULL
               CONSTRAINT comanda_app_db_state CHECK (
                 id = 1 AND (state = 'unseen' OR state = 'undecided' OR state = 'skipping' OR state = 'reading')
               ),
  last_id      INTEGER NOT NULL, -- of the last row that was read, or before the choice of the last one that was found
  last_digest  TEXT    NOT NULL, -- of that row's content; '' without such a row
  read_epoch   INTEGER NOT NULL  -- the newest epoch in which the table was read to its end
) STRICT;
