-- The book of money. The file's step explains the columns.

CREATE TABLE returns (
  order_id      text COLLATE "C" NOT NULL,
  effect_key    text COLLATE "C" NOT NULL,
  return_id     text COLLATE "C" NOT NULL,
  cause         text COLLATE "C" NOT NULL CONSTRAINT returns_cause CHECK (cause IN ('refused', 'taken_back', 'part', 'cancelled', 'ticket', 'rest', 'real')),
  completes     text COLLATE "C" NOT NULL,
  amount        text COLLATE "C" NOT NULL CONSTRAINT returns_amount CHECK (amount <> ''),
  to_account    text COLLATE "C" NOT NULL,
  line_items    text COLLATE "C" NOT NULL,
  restock       bigint NOT NULL,
  awaits_stock  bigint NOT NULL DEFAULT 0,
  parked        bigint NOT NULL DEFAULT 0,
  state         text COLLATE "C" NOT NULL DEFAULT 'standing' CONSTRAINT returns_state CHECK (state IN ('standing', 'given_up', 'waived', 'undone')),
  created_at    bigint NOT NULL,
  seq           bigint NOT NULL,
  PRIMARY KEY (order_id, effect_key)
);
CREATE INDEX returns_awaiting ON returns (order_id) WHERE awaits_stock = 1;

CREATE TABLE movements (
  seq         bigint NOT NULL PRIMARY KEY,
  order_id    text COLLATE "C" NOT NULL,
  payment     text COLLATE "C" NOT NULL,
  kind        text COLLATE "C" NOT NULL CONSTRAINT movements_kind CHECK (kind IN ('payment', 'refund', 'chargeback', 'sum')),
  teller      text COLLATE "C" NOT NULL CONSTRAINT movements_teller CHECK (teller IN ('comanda', 'gateway', 'shop', 'person')),
  source      text COLLATE "C" NOT NULL,
  way         text COLLATE "C" NOT NULL CONSTRAINT movements_way CHECK (way IN ('', 'gateway', 'cash', 'card', 'transfer', 'debt', 'simulated')),
  state       text COLLATE "C" NOT NULL CONSTRAINT movements_state CHECK (state IN ('reported', 'pending', 'done', 'failed')),
  amount      text COLLATE "C" NOT NULL,
  currency    text COLLATE "C" NOT NULL,
  wire_key    text COLLATE "C" NOT NULL,
  gateway_id  text COLLATE "C" NOT NULL,
  own_id      text COLLATE "C" NOT NULL,
  pays        text COLLATE "C" NOT NULL,
  line_items  text COLLATE "C" NOT NULL,
  sent_seq    bigint NOT NULL,
  keyless     bigint NOT NULL,
  carried     bigint NOT NULL,
  at          bigint NOT NULL,
  known_at    bigint NOT NULL
);
CREATE INDEX movements_order      ON movements (order_id);
CREATE INDEX movements_payment    ON movements (payment) WHERE payment <> '';
CREATE INDEX movements_gateway_id ON movements (gateway_id) WHERE gateway_id <> '';
CREATE INDEX movements_outside    ON movements (known_at) WHERE teller <> 'comanda' AND kind <> 'payment';

CREATE TABLE remarks (
  seq         bigint NOT NULL PRIMARY KEY,
  order_id    text COLLATE "C" NOT NULL,
  says        text COLLATE "C" NOT NULL CONSTRAINT remarks_says CHECK (says <> ''),
  effect_key  text COLLATE "C" NOT NULL,
  refund      bigint NOT NULL,
  other       bigint NOT NULL,
  word        text COLLATE "C" NOT NULL,
  names       text COLLATE "C" NOT NULL,
  amount      text COLLATE "C" NOT NULL,
  carried     bigint NOT NULL,
  at          bigint NOT NULL
);
CREATE INDEX remarks_order ON remarks (order_id);

CREATE TABLE names (
  name   text COLLATE "C" NOT NULL PRIMARY KEY CONSTRAINT names_name CHECK (name <> ''),
  thing  text COLLATE "C" NOT NULL
);
CREATE INDEX names_thing ON names (thing);

CREATE TABLE questions (
  order_id  text COLLATE "C" NOT NULL PRIMARY KEY,
  topic     text COLLATE "C" NOT NULL,
  text      text COLLATE "C" NOT NULL,
  ids       text COLLATE "C" NOT NULL,
  asked_at  bigint NOT NULL,
  seq       bigint NOT NULL
);
CREATE INDEX questions_seq ON questions (seq);

INSERT INTO returns (order_id, effect_key, return_id, cause, completes, amount, to_account, line_items, restock, awaits_stock, state, created_at, seq)
SELECT order_id, effect_key, refund_id, 'part', '', amount, to_account, line_items, restock, awaits_stock,
  CASE WHEN state = 'standing' AND EXISTS (SELECT 1 FROM outbox WHERE idempotency_key = effect_key AND status = 'discarded') THEN 'waived' ELSE state END,
  created_at, seq FROM part_refunds;
DROP TABLE part_refunds;

-- How far the program has come with the other rows of older orders. While it has a row, the book is not whole.
CREATE TABLE book_cursor (
  id    bigint NOT NULL PRIMARY KEY CONSTRAINT book_cursor_one_row CHECK (id = 1),
  pass  bigint NOT NULL,
  last  text COLLATE "C" NOT NULL
);
INSERT INTO book_cursor (id, pass, last) SELECT 1, 0, '' WHERE EXISTS (SELECT 1 FROM orders) OR EXISTS (SELECT 1 FROM deliveries);

CREATE VIEW returns_v AS SELECT order_id, effect_key, return_id, cause, completes, amount, to_account, line_items, restock, state,
  iso_time(created_at) AS created_at, seq FROM returns;
CREATE VIEW movements_v AS SELECT seq, order_id, payment, kind, teller, source, way, state, amount, currency, wire_key, gateway_id, own_id, pays, line_items,
  iso_time(nullif(at, 0)) AS at, iso_time(known_at) AS known_at FROM movements;

CREATE VIEW part_refunds AS SELECT order_id, return_id AS refund_id, effect_key, amount, to_account, line_items, restock, awaits_stock,
  CASE state WHEN 'waived' THEN 'standing' ELSE state END AS state, created_at, seq FROM returns WHERE cause IN ('part', 'cancelled');

CREATE OR REPLACE VIEW sales_v AS SELECT order_id, source, payment_id, state, cause,
  coalesce(nullif(notice, ''), (SELECT q.text FROM questions AS q WHERE q.order_id = sales.order_id), '') AS notice, sale,
  iso_time(paid_at) AS paid_at, iso_time(first_at) AS first_at,
  delivery_id, seq FROM sales;

-- 1: the real refunds of the orders that a token sends wait for a person.
ALTER TABLE tokens ADD COLUMN hold_refunds bigint NOT NULL DEFAULT 0;

ALTER TABLE sources ADD COLUMN list_state text COLLATE "C" NOT NULL DEFAULT '' CONSTRAINT sources_list_state CHECK (list_state IN ('', 'read', 'behind', 'wanted', 'reading'));
ALTER TABLE sources ADD COLUMN list_at bigint NOT NULL DEFAULT 0;

CREATE TRIGGER returns_no_delete BEFORE DELETE ON returns FOR EACH ROW EXECUTE FUNCTION append_only();
CREATE TRIGGER returns_no_update BEFORE UPDATE OF amount, to_account ON returns FOR EACH ROW EXECUTE FUNCTION append_only();
CREATE TRIGGER movements_no_delete BEFORE DELETE ON movements FOR EACH ROW EXECUTE FUNCTION append_only();
CREATE TRIGGER movements_no_update BEFORE UPDATE OF amount, currency, state ON movements FOR EACH ROW EXECUTE FUNCTION append_only();
CREATE TRIGGER remarks_no_delete BEFORE DELETE ON remarks FOR EACH ROW EXECUTE FUNCTION append_only();
