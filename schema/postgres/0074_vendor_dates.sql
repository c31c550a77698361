-- The evidence for warnings of double payments: the vendors' clocks, and the amounts of refunds by line.

ALTER TABLE movements ADD COLUMN known_uptime text COLLATE "C" NOT NULL DEFAULT '';
ALTER TABLE movements ADD COLUMN sent_uptime text COLLATE "C" NOT NULL DEFAULT '';
ALTER TABLE movements ADD COLUMN line_amounts text COLLATE "C" NOT NULL DEFAULT '';

CREATE TABLE vendor_dates (
  order_id    text COLLATE "C" NOT NULL,
  effect_key  text COLLATE "C" NOT NULL, -- of the return for which the request was made
  kind        text COLLATE "C" NOT NULL, -- a book.DateKind
  boot        text COLLATE "C" NOT NULL, -- with boot_ms: when the row was written, by the monotonic clock
  boot_ms     bigint NOT NULL,
  clock       text COLLATE "C" NOT NULL, -- 'gateway' or 'shop'
  vendor_at   bigint NOT NULL, -- the date, by that clock
  latency_ms  bigint NOT NULL, -- of a header: how old it can have been by then
  receipt     text COLLATE "C" NOT NULL, -- of a refund's own date: the vendor's id of that refund
  PRIMARY KEY (order_id, effect_key, kind, boot)
);

-- The upgrade revises the warnings of double payments.
INSERT INTO book_cursor (id, pass, last) SELECT 1, 7, '' WHERE EXISTS (SELECT 1 FROM movements) ON CONFLICT (id) DO NOTHING;
