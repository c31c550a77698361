-- Each index that takes a row costs its commit a page. These three now leave out the rows that a key already leads to,
-- so an ordinary order writes none of them. store/by_order.go has the conditions that find all rows of an order.

-- orders.event_id names the event that decided. An event with seq = 0 was inserted by another client.
DROP INDEX IF EXISTS events_order_id;
CREATE INDEX events_order_id ON events (order_id) WHERE outcome <> 'decided' OR seq = 0;

-- The key of a refund or a line begins with its order's id.
DROP INDEX IF EXISTS ledger_order_id;
CREATE INDEX ledger_order_id ON ledger (order_id)
  WHERE effect_key NOT BETWEEN 'inventory:' || order_id || ':' AND 'inventory:' || order_id || ':~' AND effect_key <> 'refund:' || order_id;
DROP INDEX IF EXISTS external_effects_log_order_id;
CREATE INDEX external_effects_log_order_id ON external_effects_log (order_id)
  WHERE effect_key NOT BETWEEN 'inventory:' || order_id || ':' AND 'inventory:' || order_id || ':~' AND effect_key <> 'refund:' || order_id;

-- Statistics from a night when a table had a few rows would have it scanned. The nightly care makes them anew.
DROP TABLE IF EXISTS sqlite_stat1;
DROP TABLE IF EXISTS sqlite_stat4;
