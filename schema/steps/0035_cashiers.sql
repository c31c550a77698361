-- The role cashier, for users and tokens. A CHECK can't be altered, so both tables are made anew. Dropping the users
-- deletes their sessions, which are put back.

CREATE TABLE accounts_before AS SELECT * FROM accounts;
CREATE TABLE sessions_before AS SELECT * FROM sessions;
DROP TABLE accounts;
CREATE TABLE accounts (
  name        TEXT    NOT NULL PRIMARY KEY CONSTRAINT accounts_name CHECK (length(name) BETWEEN 1 AND 40),
  role        TEXT    NOT NULL CONSTRAINT accounts_role CHECK (role IN ('view', 'operate', 'cashier')),
  -- argon2id in the PHC string format
  password    TEXT    NOT NULL CONSTRAINT accounts_password CHECK (substr(password, 1, 10) = '$argon2id$'),
  created_at  INTEGER NOT NULL,
  changed_at  INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
INSERT INTO accounts SELECT * FROM accounts_before;
INSERT OR IGNORE INTO sessions SELECT * FROM sessions_before;
DROP TABLE accounts_before;
DROP TABLE sessions_before;

CREATE TABLE tokens_before AS SELECT * FROM tokens;
DROP TABLE tokens;
CREATE TABLE tokens (
  name          TEXT    NOT NULL PRIMARY KEY CONSTRAINT tokens_name CHECK (length(name) BETWEEN 1 AND 40),
  role          TEXT    NOT NULL CONSTRAINT tokens_role CHECK (role IN ('view', 'operate', 'send', 'cashier')),
  -- the SHA-256 of the token
  secret        BLOB    NOT NULL CONSTRAINT tokens_secret CHECK (length(secret) = 32),
  created_at    INTEGER NOT NULL,
  used_at       INTEGER,
  hold_refunds  INTEGER NOT NULL DEFAULT 0,
  CONSTRAINT tokens_secret_once UNIQUE (secret)
) STRICT, WITHOUT ROWID;
INSERT INTO tokens SELECT * FROM tokens_before;
DROP TABLE tokens_before;
