-- Parts of delivered orders that were given back. A row is never pruned: it bounds every later refund of its order.
CREATE TABLE part_refunds (
  order_id      TEXT    NOT NULL,
  refund_id     TEXT    NOT NULL CONSTRAINT part_refunds_id CHECK (refund_id <> ''), -- the caller's
  effect_key    TEXT    NOT NULL, -- of its ticket; it has none if it went to the account
  amount        TEXT    NOT NULL CONSTRAINT part_refunds_amount CHECK (amount <> ''), -- with the decimals of the order's
  to_account    TEXT    NOT NULL, -- amount if the order was not paid, so that no money moved; else 0
  line_items    TEXT    NOT NULL, -- JSON
  restock       INTEGER NOT NULL,
  awaits_stock  INTEGER NOT NULL DEFAULT 0, -- 1: stock is to be put back that has not gone out yet
  at_shop       TEXT    NOT NULL, -- the most that the shop is known to have refunded of the order by itself
  state         TEXT    NOT NULL DEFAULT 'standing' CONSTRAINT part_refunds_state CHECK (state = 'standing' OR state = 'given_up' OR state = 'undone'),
  created_at    INTEGER NOT NULL,
  seq           INTEGER NOT NULL,
  PRIMARY KEY (order_id, refund_id)
) STRICT, WITHOUT ROWID;
CREATE INDEX part_refunds_awaiting ON part_refunds (order_id) WHERE awaits_stock = 1;
CREATE INDEX outbox_part_refund_key ON outbox (wire_key) WHERE wire_key IS NOT NULL AND effect_type = 'part_refund';
