-- Only the restore of a SQLite file finds differences, and `comanda move` brings them along. The schema for SQLite explains them.
CREATE TABLE comanda_differences (
  id        bigint NOT NULL PRIMARY KEY,
  subject   text COLLATE "C" NOT NULL,
  kind      text COLLATE "C" NOT NULL,
  item      text COLLATE "C" NOT NULL,
  known     text COLLATE "C" NOT NULL
            CONSTRAINT comanda_differences_known CHECK (json_valid(known)),
  found_at  bigint NOT NULL
);

CREATE UNIQUE INDEX comanda_differences_subject ON comanda_differences (subject, kind, item);

ALTER TABLE runs ADD COLUMN may_have_branched bigint NOT NULL DEFAULT 0;
