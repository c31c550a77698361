-- The book of money: what was promised, what has moved, and what was said. Its rows are never pruned, and hold no personal
-- data. Amounts are decimal text. An order that was paid in one go and names no payment has no row here.

-- What the shop has promised to give back. The ticket with its key is one way to pay it.
CREATE TABLE returns (
  order_id      TEXT    NOT NULL,
  effect_key    TEXT    NOT NULL,
  return_id     TEXT    NOT NULL, -- a person's or a till's; '' for the order's own refund and for another program's ticket
  cause         TEXT    NOT NULL CONSTRAINT returns_cause CHECK (cause IN ('refused', 'taken_back', 'part', 'cancelled', 'ticket', 'rest', 'real')),
  completes     TEXT    NOT NULL, -- the key of the return whose rest this is, or ''
  amount        TEXT    NOT NULL CONSTRAINT returns_amount CHECK (amount <> ''),
  to_account    TEXT    NOT NULL, -- so much of amount comes off the customer's debt
  line_items    TEXT    NOT NULL, -- JSON
  restock       INTEGER NOT NULL,
  awaits_stock  INTEGER NOT NULL DEFAULT 0, -- 1: stock is to be put back that has not gone out yet
  parked        INTEGER NOT NULL DEFAULT 0, -- 1: a question has put its ticket in review, which ends with that question
  state         TEXT    NOT NULL DEFAULT 'standing' CONSTRAINT returns_state CHECK (state IN ('standing', 'given_up', 'waived', 'undone')),
  created_at    INTEGER NOT NULL,
  seq           INTEGER NOT NULL,
  PRIMARY KEY (order_id, effect_key)
) STRICT, WITHOUT ROWID;
CREATE INDEX returns_awaiting ON returns (order_id) WHERE awaits_stock = 1;

-- One report of money that has moved or is moving. A new state is a new row; rows that share a name are one refund.
CREATE TABLE movements (
  seq         INTEGER NOT NULL PRIMARY KEY,
  order_id    TEXT    NOT NULL, -- '' until a decided order has its payment
  payment     TEXT    NOT NULL, -- the name that stands for all of its payment's, or ''
  kind        TEXT    NOT NULL CONSTRAINT movements_kind CHECK (kind IN ('payment', 'refund', 'chargeback', 'sum')),
  teller      TEXT    NOT NULL CONSTRAINT movements_teller CHECK (teller IN ('comanda', 'gateway', 'shop', 'person')),
  source      TEXT    NOT NULL,
  way         TEXT    NOT NULL CONSTRAINT movements_way CHECK (way IN ('', 'gateway', 'cash', 'card', 'transfer', 'debt', 'simulated')),
  state       TEXT    NOT NULL CONSTRAINT movements_state CHECK (state IN ('reported', 'pending', 'done', 'failed')),
  amount      TEXT    NOT NULL, -- '' if the report had none that could be read
  currency    TEXT    NOT NULL,
  wire_key    TEXT    NOT NULL,
  gateway_id  TEXT    NOT NULL,
  own_id      TEXT    NOT NULL, -- a shop's id of it, or that of a person's act
  pays        TEXT    NOT NULL, -- the key of a return, or ''
  line_items  TEXT    NOT NULL, -- JSON, or ''
  sent_seq    INTEGER NOT NULL, -- ours: of the first send under its key
  keyless     INTEGER NOT NULL, -- 1: its gateway echoes no key
  carried     INTEGER NOT NULL, -- 1: an upgrade made it from older rows
  at          INTEGER NOT NULL, -- its own time, or 0
  known_at    INTEGER NOT NULL
) STRICT;
CREATE INDEX movements_order      ON movements (order_id);
CREATE INDEX movements_payment    ON movements (payment) WHERE payment <> '';
CREATE INDEX movements_gateway_id ON movements (gateway_id) WHERE gateway_id <> '';
CREATE INDEX movements_outside    ON movements (known_at) WHERE teller <> 'comanda' AND kind <> 'payment';

-- What a shop or a person said of an order's money. The words are those of package book.
CREATE TABLE remarks (
  seq         INTEGER NOT NULL PRIMARY KEY,
  order_id    TEXT    NOT NULL,
  says        TEXT    NOT NULL CONSTRAINT remarks_says CHECK (says <> ''),
  effect_key  TEXT    NOT NULL,
  refund      INTEGER NOT NULL, -- the seq of a movement, or 0
  other       INTEGER NOT NULL, -- likewise
  word        TEXT    NOT NULL,
  names       TEXT    NOT NULL, -- JSON, or ''
  amount      TEXT    NOT NULL,
  carried     INTEGER NOT NULL,
  at          INTEGER NOT NULL
) STRICT;
CREATE INDEX remarks_order ON remarks (order_id);

-- The names of a thing that has several, such as a payment's charge and intent. thing is the name that stands for all.
CREATE TABLE names (
  name   TEXT NOT NULL PRIMARY KEY CONSTRAINT names_name CHECK (name <> ''),
  thing  TEXT NOT NULL
) STRICT, WITHOUT ROWID;
CREATE INDEX names_thing ON names (thing);

-- An index of the orders whose statement has an open question, with the gravest one.
CREATE TABLE questions (
  order_id  TEXT    NOT NULL PRIMARY KEY,
  topic     TEXT    NOT NULL,
  text      TEXT    NOT NULL,
  ids       TEXT    NOT NULL, -- of all its questions
  asked_at  INTEGER NOT NULL,
  seq       INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
CREATE INDEX questions_seq ON questions (seq);

INSERT INTO returns (order_id, effect_key, return_id, cause, completes, amount, to_account, line_items, restock, awaits_stock, state, created_at, seq)
SELECT order_id, effect_key, refund_id, 'part', '', amount, to_account, line_items, restock, awaits_stock,
  CASE WHEN state = 'standing' AND EXISTS (SELECT 1 FROM outbox WHERE idempotency_key = effect_key AND status = 'discarded') THEN 'waived' ELSE state END,
  created_at, seq FROM part_refunds;
DROP TABLE part_refunds;

-- How far the program has come with the other rows of older orders. While it has a row, the book is not whole.
CREATE TABLE book_cursor (
  id    INTEGER NOT NULL PRIMARY KEY CONSTRAINT book_cursor_one_row CHECK (id = 1),
  pass  INTEGER NOT NULL,
  last  TEXT    NOT NULL
) STRICT;
INSERT INTO book_cursor (id, pass, last) SELECT 1, 0, '' WHERE EXISTS (SELECT 1 FROM orders) OR EXISTS (SELECT 1 FROM deliveries);

CREATE VIEW returns_v AS SELECT order_id, effect_key, return_id, cause, completes, amount, to_account, line_items, restock, state,
  strftime('%Y-%m-%dT%H:%M:%fZ', created_at / 1000.0, 'unixepoch') AS created_at, seq FROM returns;
CREATE VIEW movements_v AS SELECT seq, order_id, payment, kind, teller, source, way, state, amount, currency, wire_key, gateway_id, own_id, pays, line_items,
  strftime('%Y-%m-%dT%H:%M:%fZ', nullif(at, 0) / 1000.0, 'unixepoch') AS at, strftime('%Y-%m-%dT%H:%M:%fZ', known_at / 1000.0, 'unixepoch') AS known_at FROM movements;

-- Programs that read the parts keep their table's name.
CREATE VIEW part_refunds AS SELECT order_id, return_id AS refund_id, effect_key, amount, to_account, line_items, restock, awaits_stock,
  CASE state WHEN 'waived' THEN 'standing' ELSE state END AS state, created_at, seq FROM returns WHERE cause IN ('part', 'cancelled');

DROP VIEW sales_v;
CREATE VIEW sales_v AS SELECT order_id, source, payment_id, state, cause,
  coalesce(nullif(notice, ''), (SELECT text FROM questions WHERE order_id = sales.order_id), '') AS notice, sale,
  strftime('%Y-%m-%dT%H:%M:%fZ', paid_at / 1000.0, 'unixepoch') AS paid_at, strftime('%Y-%m-%dT%H:%M:%fZ', first_at / 1000.0, 'unixepoch') AS first_at,
  delivery_id, seq FROM sales;

-- 1: the real refunds of the orders that a token sends wait for a person.
ALTER TABLE tokens ADD COLUMN hold_refunds INTEGER NOT NULL DEFAULT 0;

-- How far a source's list has been read since the last start or outage, and since when. Refunds wait for it.
ALTER TABLE sources ADD COLUMN list_state TEXT NOT NULL DEFAULT '' CONSTRAINT sources_list_state CHECK (list_state IN ('', 'read', 'behind', 'wanted', 'reading'));
ALTER TABLE sources ADD COLUMN list_at INTEGER NOT NULL DEFAULT 0;

CREATE TRIGGER returns_no_delete BEFORE DELETE ON returns BEGIN SELECT RAISE(ABORT, 'returns is append-only'); END;
CREATE TRIGGER returns_no_update BEFORE UPDATE OF amount, to_account ON returns BEGIN SELECT RAISE(ABORT, 'returns is append-only'); END;
CREATE TRIGGER movements_no_delete BEFORE DELETE ON movements BEGIN SELECT RAISE(ABORT, 'movements is append-only'); END;
CREATE TRIGGER movements_no_update BEFORE UPDATE OF amount, currency, state ON movements BEGIN SELECT RAISE(ABORT, 'movements is append-only'); END;
CREATE TRIGGER remarks_no_delete BEFORE DELETE ON remarks BEGIN SELECT RAISE(ABORT, 'remarks is append-only'); END;
