-- Views for people and other programs. Those that end in _v show a table's main columns, with times as ISO 8601 text.

-- The effects that have happened.
CREATE VIEW ledger_v AS
SELECT
  effect_key,
  order_id,
  effect_type,
  status,
  how,
  strftime('%Y-%m-%dT%H:%M:%fZ', created_at / 1000.0, 'unixepoch') AS created_at,
  seq
FROM ledger;

-- The tickets, without their frozen requests. due_at stays a number.
CREATE VIEW outbox_v AS
SELECT
  id,
  aggregate_id,
  effect_type,
  payload,
  idempotency_key,
  status,
  attempts,
  strftime('%Y-%m-%dT%H:%M:%fZ', created_at / 1000.0, 'unixepoch') AS created_at,
  strftime('%Y-%m-%dT%H:%M:%fZ', processed_at / 1000.0, 'unixepoch') AS processed_at,
  strftime('%Y-%m-%dT%H:%M:%fZ', claimed_at / 1000.0, 'unixepoch') AS claimed_at,
  due_at,
  claim_token,
  lease_holder,
  lease_ms,
  failures,
  crashes,
  detail,
  seq,
  strftime('%Y-%m-%dT%H:%M:%fZ', nullif(not_before, 0) / 1000.0, 'unixepoch') AS not_before
FROM outbox;

-- The simulated effects that went out.
CREATE VIEW external_effects_log_v AS
SELECT
  id,
  effect_key,
  effect_type,
  order_id,
  strftime('%Y-%m-%dT%H:%M:%fZ', occurred_at / 1000.0, 'unixepoch') AS occurred_at,
  seq
FROM external_effects_log;

-- The accepted events, with their bodies as text.
CREATE VIEW events_v AS
SELECT
  event_id,
  order_id,
  CAST(body AS TEXT) AS body,
  outcome,
  differs,
  strftime('%Y-%m-%dT%H:%M:%fZ', received_at / 1000.0, 'unixepoch') AS received_at,
  seq,
  source,
  webhook_id,
  clock_untrusted
FROM events;

-- The orders and their decisions.
CREATE VIEW orders_v AS
SELECT
  order_id,
  event_id,
  customer_id,
  amount,
  currency,
  category,
  priority,
  credit_ok,
  decision,
  strftime('%Y-%m-%dT%H:%M:%fZ', decided_at / 1000.0, 'unixepoch') AS decided_at,
  line_items,
  seq
FROM orders;

-- A model's classifications of orders.
CREATE VIEW classes_v AS
SELECT
  order_id,
  class,
  classified_by,
  failure,
  tries,
  strftime('%Y-%m-%dT%H:%M:%fZ', classified_at / 1000.0, 'unixepoch') AS classified_at
FROM classes;

-- Vendors' messages, with headers and body while those are kept.
CREATE VIEW deliveries_v AS
SELECT
  id,
  source,
  came_by,
  strftime('%Y-%m-%dT%H:%M:%fZ', received_at / 1000.0, 'unixepoch') AS received_at,
  state,
  reason,
  order_id,
  headers,
  CAST(body AS TEXT) AS body,
  tries,
  copies,
  seq
FROM deliveries
LEFT JOIN delivery_bodies ON delivery_id = id;

-- The sales of sources. One without a notice shows its open question about money instead.
CREATE VIEW sales_v AS
SELECT
  order_id,
  source,
  payment_id,
  state,
  cause,
  coalesce(nullif(notice, ''), (SELECT text FROM questions WHERE order_id = sales.order_id), '') AS notice,
  sale,
  strftime('%Y-%m-%dT%H:%M:%fZ', paid_at / 1000.0, 'unixepoch') AS paid_at,
  strftime('%Y-%m-%dT%H:%M:%fZ', first_at / 1000.0, 'unixepoch') AS first_at,
  delivery_id,
  seq
FROM sales;

-- What the shop has promised to give back.
CREATE VIEW returns_v AS
SELECT
  order_id,
  effect_key,
  return_id,
  cause,
  completes,
  amount,
  to_account,
  line_items,
  restock,
  state,
  strftime('%Y-%m-%dT%H:%M:%fZ', created_at / 1000.0, 'unixepoch') AS created_at,
  seq
FROM returns;

-- The reports of money that has moved or is moving.
CREATE VIEW movements_v AS
SELECT
  seq,
  order_id,
  payment,
  kind,
  teller,
  source,
  way,
  state,
  amount,
  currency,
  wire_key,
  gateway_id,
  own_id,
  pays,
  line_items,
  strftime('%Y-%m-%dT%H:%M:%fZ', nullif(at, 0) / 1000.0, 'unixepoch') AS at,
  strftime('%Y-%m-%dT%H:%M:%fZ', known_at / 1000.0, 'unixepoch') AS known_at
FROM movements;

-- The returns for parts and cancellations of orders. A waived one shows as standing, and created_at stays a number.
CREATE VIEW part_refunds AS
SELECT
  order_id,
  return_id AS refund_id,
  effect_key,
  amount,
  to_account,
  line_items,
  restock,
  awaits_stock,
  CASE state WHEN 'waived' THEN 'standing' ELSE state END AS state,
  created_at,
  seq
FROM returns
WHERE cause IN ('part', 'cancelled');

-- The articles and their stock.
CREATE VIEW articles_v AS
SELECT
  sku,
  name,
  barcodes,
  unit,
  price,
  currency,
  tax_rate,
  minimum,
  archived,
  stock,
  cost,
  department,
  untracked,
  first_tax_rate
FROM articles;

-- The changes of stock, under each article's current code.
CREATE VIEW stock_moves_v AS
SELECT
  seq,
  move_key,
  CAST(coalesce((SELECT a.sku FROM articles AS a WHERE a.id = m.sku), m.sku) AS TEXT) AS sku,
  kind,
  quantity,
  change,
  order_id,
  note,
  who,
  strftime('%Y-%m-%dT%H:%M:%fZ', at / 1000.0, 'unixepoch') AS at
FROM stock_moves AS m;

-- The acts at the tills.
CREATE VIEW till_journal_v AS
SELECT
  seq,
  kind,
  act_id,
  series,
  n,
  till,
  drawer,
  order_id,
  currency,
  total,
  rounding,
  change,
  line_items,
  payments,
  closing,
  note,
  who,
  strftime('%Y-%m-%dT%H:%M:%fZ', at / 1000.0, 'unixepoch') AS at,
  approver,
  corrects,
  details
FROM till_journal;
