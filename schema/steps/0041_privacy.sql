-- The role metrics, for tokens. A CHECK can't be altered, so the table is made anew.

CREATE TABLE tokens_before AS SELECT * FROM tokens;
DROP TABLE tokens;
CREATE TABLE tokens (
  name          TEXT    NOT NULL PRIMARY KEY CONSTRAINT tokens_name CHECK (length(name) BETWEEN 1 AND 40),
  role          TEXT    NOT NULL CONSTRAINT tokens_role CHECK (role IN ('view', 'operate', 'send', 'cashier', 'metrics')),
  -- the SHA-256 of the token
  secret        BLOB    NOT NULL CONSTRAINT tokens_secret CHECK (length(secret) = 32),
  created_at    INTEGER NOT NULL,
  used_at       INTEGER,
  hold_refunds  INTEGER NOT NULL DEFAULT 0,
  CONSTRAINT tokens_secret_once UNIQUE (secret)
) STRICT, WITHOUT ROWID;
INSERT INTO tokens SELECT * FROM tokens_before;
DROP TABLE tokens_before;

-- A customer whom `comanda forget` has begun to erase. The row goes when the bytes are overwritten.
CREATE TABLE forgettings (
  digest  TEXT NOT NULL PRIMARY KEY -- the SHA-256 of the id, in hex
) STRICT, WITHOUT ROWID;
