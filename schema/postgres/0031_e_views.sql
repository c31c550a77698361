-- The views for people, with readable times and bodies.

CREATE FUNCTION iso_time(ms bigint) RETURNS text STABLE
  RETURN to_char(to_timestamp(ms / 1000.0) AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.MS"Z"');

CREATE VIEW outbox_v AS SELECT id, aggregate_id, effect_type, payload, idempotency_key, status, attempts,
  iso_time(created_at) AS created_at,
  iso_time(processed_at) AS processed_at,
  iso_time(claimed_at) AS claimed_at,
  due_at, claim_token, lease_holder, lease_ms, failures, crashes, detail, seq FROM outbox;

CREATE VIEW ledger_v AS SELECT effect_key, order_id, effect_type, status, how,
  iso_time(created_at) AS created_at, seq FROM ledger;

CREATE VIEW external_effects_log_v AS SELECT id, effect_key, effect_type, order_id,
  iso_time(occurred_at) AS occurred_at, seq FROM external_effects_log;

CREATE VIEW orders_v AS SELECT order_id, event_id, customer_id, amount, currency, category, priority, credit_ok, decision,
  iso_time(decided_at) AS decided_at, line_items, seq FROM orders;

CREATE VIEW events_v AS SELECT event_id, order_id, as_text(body) AS body, outcome, differs,
  iso_time(received_at) AS received_at, seq, source, webhook_id, clock_untrusted FROM events;

CREATE VIEW deliveries_v AS SELECT id, source, came_by, iso_time(received_at) AS received_at,
  state, reason, order_id, headers, as_text(body) AS body, tries, copies, seq FROM deliveries LEFT JOIN delivery_bodies ON delivery_id = id;

CREATE VIEW sales_v AS SELECT order_id, source, payment_id, state, cause, notice, sale,
  iso_time(paid_at) AS paid_at, iso_time(first_at) AS first_at,
  delivery_id, seq FROM sales;

CREATE VIEW classes_v AS SELECT order_id, class, classified_by, failure, tries,
  iso_time(classified_at) AS classified_at FROM classes;
