-- PINs, rights and approvals at the till, and deliveries that a cashier receives.

ALTER TABLE accounts ADD COLUMN pin TEXT NOT NULL DEFAULT '' CONSTRAINT accounts_pin CHECK (pin = '' OR substr(pin, 1, 10) = '$argon2id$');
ALTER TABLE accounts ADD COLUMN pin_penalty INTEGER NOT NULL DEFAULT 0;
ALTER TABLE accounts ADD COLUMN rights TEXT NOT NULL DEFAULT '';
ALTER TABLE tokens ADD COLUMN rights TEXT NOT NULL DEFAULT '';
ALTER TABLE sessions ADD COLUMN switched_from TEXT NOT NULL DEFAULT '';

CREATE TABLE approvals (
  kind      TEXT    NOT NULL,
  act_id    TEXT    NOT NULL,
  digest    TEXT    NOT NULL,
  cashier   TEXT    NOT NULL,
  approver  TEXT    NOT NULL REFERENCES accounts (name) ON DELETE CASCADE,
  boot      TEXT    NOT NULL,
  born_ms   INTEGER NOT NULL,
  PRIMARY KEY (kind, act_id)
) STRICT, WITHOUT ROWID;

-- The wider CHECK touches no row, so only its text changes.
PRAGMA writable_schema = ON;
UPDATE sqlite_schema SET sql = replace(sql, '''correction'')', '''correction'', ''delivery'')')
WHERE type = 'table' AND name = 'till_journal';
PRAGMA writable_schema = RESET;
