-- The evidence for warnings of double payments: the vendors' clocks, and the amounts of refunds by line.

ALTER TABLE movements ADD COLUMN known_uptime TEXT NOT NULL DEFAULT '';
ALTER TABLE movements ADD COLUMN sent_uptime TEXT NOT NULL DEFAULT '';
ALTER TABLE movements ADD COLUMN line_amounts TEXT NOT NULL DEFAULT '';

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

-- The upgrade revises the warnings of double payments.
INSERT INTO book_cursor (id, pass, last) SELECT 1, 7, '' WHERE EXISTS (SELECT 1 FROM movements) ON CONFLICT (id) DO NOTHING;
