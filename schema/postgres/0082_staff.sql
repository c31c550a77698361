-- PINs, rights and approvals at the till, and deliveries that a cashier receives.

ALTER TABLE accounts
  ADD COLUMN pin text COLLATE "C" NOT NULL DEFAULT '' CONSTRAINT accounts_pin CHECK (pin = '' OR substr(pin, 1, 10) = '$argon2id$'),
  ADD COLUMN pin_penalty bigint NOT NULL DEFAULT 0,
  ADD COLUMN rights text COLLATE "C" NOT NULL DEFAULT '';
ALTER TABLE tokens ADD COLUMN rights text COLLATE "C" NOT NULL DEFAULT '';
ALTER TABLE sessions ADD COLUMN switched_from text COLLATE "C" NOT NULL DEFAULT '';

CREATE TABLE approvals (
  kind      text COLLATE "C" NOT NULL,
  act_id    text COLLATE "C" NOT NULL,
  digest    text COLLATE "C" NOT NULL,
  cashier   text COLLATE "C" NOT NULL,
  approver  text COLLATE "C" NOT NULL REFERENCES accounts (name) ON DELETE CASCADE,
  boot      text COLLATE "C" NOT NULL,
  born_ms   bigint NOT NULL,
  PRIMARY KEY (kind, act_id)
);

ALTER TABLE till_journal
  DROP CONSTRAINT till_journal_kind,
  ADD CONSTRAINT till_journal_kind CHECK (
    kind IN ('sale', 'return', 'payment', 'unpayment', 'float', 'in', 'out', 'closing', 'no_sale', 'void', 'correction', 'delivery')
  );
