-- When the gateway is next asked whether an order's refunds still stand. A row stays after its last check, so that the
-- same refunds begin no new round.
CREATE TABLE rechecks (
  order_id  TEXT    NOT NULL PRIMARY KEY,
  movement  INTEGER NOT NULL, -- the seq of the movement with which this round began
  age_ms    INTEGER NOT NULL, -- the sum of the round's waits up to the next check
  misses    INTEGER NOT NULL, -- tries of that check which have brought no usable answer
  due_at    INTEGER           -- NULL after the last check
) STRICT, WITHOUT ROWID;
CREATE INDEX rechecks_due ON rechecks (due_at) WHERE due_at IS NOT NULL;

-- Of a sale that had ended when it first arrived: its amount, its currency and the vendor's ids as JSON, or ''.
ALTER TABLE sales ADD COLUMN outline TEXT NOT NULL DEFAULT '';

-- 1: comanda has asked the gateway. 0: a source has told.
ALTER TABLE refund_news ADD COLUMN asked INTEGER NOT NULL DEFAULT 0;

-- The program plans the checks of the refunds that can still fail, in the pass of this number.
INSERT INTO book_cursor (id, pass, last) SELECT 1, 4, '' WHERE EXISTS (SELECT 1 FROM movements) ON CONFLICT (id) DO NOTHING;
