-- The book of money: what was promised (returns), what has moved (movements), and what was said (remarks). Package
-- schema/book computes an order's statement from these three, so reports may come late, twice and in any order. Their rows
-- are never pruned.

-- What the shop has promised to give back. The ticket with the same key is one way to pay it.
CREATE TABLE returns (
  order_id      TEXT    NOT NULL,
  effect_key    TEXT    NOT NULL,
  return_id     TEXT    NOT NULL,           -- a person's or a till's; '' for the order's own refund and another program's ticket
  cause         TEXT    NOT NULL            -- a book.Cause
                CONSTRAINT returns_cause CHECK (
                  cause IN ('refused', 'taken_back', 'part', 'cancelled', 'ticket', 'rest', 'real')
                ),
  completes     TEXT    NOT NULL,           -- for the causes 'rest' and 'real', the key of the return that this one pays; or ''
  amount        TEXT    NOT NULL CONSTRAINT returns_amount CHECK (amount <> ''),
  to_account    TEXT    NOT NULL,           -- the part of amount that comes off the customer's debt
  line_items    TEXT    NOT NULL,           -- JSON
  restock       INTEGER NOT NULL,           -- 1: the goods go back into stock
  awaits_stock  INTEGER NOT NULL DEFAULT 0, -- 1: stock is to be put back that has not gone out yet
  parked        INTEGER NOT NULL DEFAULT 0, -- 1: its ticket is in review for as long as a question is open
  state         TEXT    NOT NULL DEFAULT 'standing' -- a book.Promise
                CONSTRAINT returns_state CHECK (state IN ('standing', 'given_up', 'waived', 'undone')),
  created_at    INTEGER NOT NULL,
  seq           INTEGER NOT NULL,
  PRIMARY KEY (order_id, effect_key)
) STRICT, WITHOUT ROWID;

-- The returns that wait to put stock back.
CREATE INDEX returns_awaiting ON returns (order_id) WHERE awaits_stock = 1;

-- A return is never deleted.
CREATE TRIGGER returns_no_delete BEFORE DELETE ON returns
BEGIN
  SELECT RAISE(ABORT, 'returns is append-only');
END;

-- A return's amounts never change.
CREATE TRIGGER returns_no_update BEFORE UPDATE OF amount, to_account ON returns
BEGIN
  SELECT RAISE(ABORT, 'returns is append-only');
END;

-- One row for each report of money that has moved or is moving. A new state is a new row, and rows that share a key or an
-- id describe one refund.
CREATE TABLE movements (
  seq            INTEGER NOT NULL PRIMARY KEY,
  order_id       TEXT    NOT NULL,           -- '' until a decided order has its payment
  payment        TEXT    NOT NULL,           -- the payment's canonical id (names.thing), or ''
  kind           TEXT    NOT NULL            -- sum: a shop's total of the order's refunds so far
                 CONSTRAINT movements_kind CHECK (kind IN ('payment', 'refund', 'chargeback', 'sum')),
  teller         TEXT    NOT NULL            -- who reported it
                 CONSTRAINT movements_teller CHECK (teller IN ('comanda', 'gateway', 'shop', 'person')),
  source         TEXT    NOT NULL,           -- the name of the reporting source or target
  way            TEXT    NOT NULL
                 CONSTRAINT movements_way CHECK (way IN ('', 'gateway', 'cash', 'card', 'transfer', 'debt', 'simulated')),
  state          TEXT    NOT NULL CONSTRAINT movements_state CHECK (state IN ('reported', 'pending', 'done', 'failed')),
  amount         TEXT    NOT NULL,           -- '' if the report had no readable one
  currency       TEXT    NOT NULL,           -- '' stands for the order's
  wire_key       TEXT    NOT NULL,           -- our idempotency key, as it was sent
  gateway_id     TEXT    NOT NULL,           -- the gateway's id of it, or a reference that a person typed
  own_id         TEXT    NOT NULL,           -- a shop's id of it, or that of a person's act
  pays           TEXT    NOT NULL,           -- the key of a return, or ''
  line_items     TEXT    NOT NULL,           -- JSON, or ''
  sent_seq       INTEGER NOT NULL,           -- of our own refund: the first send under its key
  keyless        INTEGER NOT NULL,           -- 1: its gateway echoes no key, so it may be ours without saying so
  carried        INTEGER NOT NULL,           -- 1: an upgrade derived it from other rows
  at             INTEGER NOT NULL,           -- the time that the report gives, or 0
  known_at       INTEGER NOT NULL,           -- when comanda learnt of it
  sent_at        INTEGER NOT NULL DEFAULT 0, -- of our own refund: when the first send began, or 0
  clock_doubted  INTEGER NOT NULL DEFAULT 0, -- 1: in a row without known_uptime, the wall clock was not synchronised
  original       INTEGER NOT NULL DEFAULT 0, -- 1: its source is set to copy nothing, so it is no copy of another refund
  known_uptime   TEXT    NOT NULL DEFAULT '', -- known_at by the monotonic clock: milliseconds, a space and the boot; or ''
  sent_uptime    TEXT    NOT NULL DEFAULT '', -- sent_at likewise
  line_amounts   TEXT    NOT NULL DEFAULT ''  -- JSON, or '': how much of it the shop has put on which line
) STRICT;

-- The movements of an order.
CREATE INDEX movements_order ON movements (order_id);

-- The movements of a payment.
CREATE INDEX movements_payment ON movements (payment) WHERE payment <> '';

-- Finds a movement by the gateway's id.
CREATE INDEX movements_gateway_id ON movements (gateway_id) WHERE gateway_id <> '';

-- What others have reported of money going back, by time.
CREATE INDEX movements_outside ON movements (known_at) WHERE teller <> 'comanda' AND kind <> 'payment';

-- A movement is never deleted.
CREATE TRIGGER movements_no_delete BEFORE DELETE ON movements
BEGIN
  SELECT RAISE(ABORT, 'movements is append-only');
END;

-- A movement's amount, currency and state never change.
CREATE TRIGGER movements_no_update BEFORE UPDATE OF amount, currency, state ON movements
BEGIN
  SELECT RAISE(ABORT, 'movements is append-only');
END;

-- The dates in vendors' responses about our refunds. They place a send on the clock that dates that vendor's other refunds.
CREATE TABLE vendor_dates (
  order_id    TEXT    NOT NULL,
  effect_key  TEXT    NOT NULL, -- of the return for which the request was made
  kind        TEXT    NOT NULL, -- a book.DateKind
  boot        TEXT    NOT NULL, -- with boot_ms: when the row was written, by the monotonic clock
  boot_ms     INTEGER NOT NULL,
  clock       TEXT    NOT NULL, -- 'gateway' or 'shop'
  vendor_at   INTEGER NOT NULL, -- the date, by that clock
  latency_ms  INTEGER NOT NULL, -- of a header: how old it can have been by then
  receipt     TEXT    NOT NULL, -- of a refund's own date: the vendor's id of that refund
  PRIMARY KEY (order_id, effect_key, kind, boot)
) STRICT, WITHOUT ROWID;

-- What a shop or a person said about an order's money. The meaning of the other columns depends on says.
CREATE TABLE remarks (
  seq         INTEGER NOT NULL PRIMARY KEY,
  order_id    TEXT    NOT NULL,
  says        TEXT    NOT NULL CONSTRAINT remarks_says CHECK (says <> ''), -- a book.Says
  effect_key  TEXT    NOT NULL, -- the key of a return, or ''
  refund      INTEGER NOT NULL, -- the seq of a movement, or 0
  other       INTEGER NOT NULL, -- the seq of a second movement; in a shop's remark, the time at the shop; or 0
  word        TEXT    NOT NULL,
  names       TEXT    NOT NULL, -- JSON, or ''
  amount      TEXT    NOT NULL,
  carried     INTEGER NOT NULL, -- 1: an upgrade derived it from other rows
  at          INTEGER NOT NULL
) STRICT;

-- The remarks on an order.
CREATE INDEX remarks_order ON remarks (order_id);

-- A remark is never deleted.
CREATE TRIGGER remarks_no_delete BEFORE DELETE ON remarks
BEGIN
  SELECT RAISE(ABORT, 'remarks is append-only');
END;

-- The aliases of something that has several ids, such as a payment's charge and intent.
CREATE TABLE names (
  name   TEXT NOT NULL PRIMARY KEY CONSTRAINT names_name CHECK (name <> ''),
  thing  TEXT NOT NULL -- the canonical id
) STRICT, WITHOUT ROWID;

-- All aliases of a canonical id.
CREATE INDEX names_thing ON names (thing);

-- The orders whose statement has an open question for a person, each with its most serious one.
CREATE TABLE questions (
  order_id  TEXT    NOT NULL PRIMARY KEY,
  topic     TEXT    NOT NULL, -- a book.Topic
  text      TEXT    NOT NULL,
  ids       TEXT    NOT NULL, -- of all its open questions
  asked_at  INTEGER NOT NULL,
  seq       INTEGER NOT NULL
) STRICT, WITHOUT ROWID;

-- Lists the questions in order.
CREATE INDEX questions_seq ON questions (seq);

-- The progress of an upgrade that fills the book from existing orders. While it has a row, the book is incomplete.
CREATE TABLE book_cursor (
  id    INTEGER NOT NULL PRIMARY KEY CONSTRAINT book_cursor_one_row CHECK (id = 1),
  pass  INTEGER NOT NULL,
  last  TEXT    NOT NULL -- the last key that this pass has handled
) STRICT;
