-- Orders from web shops and other vendors. A source sends messages (deliveries) by webhook, or its list is polled (a pull).
-- Each message is stored first, and then mapped to a sale, which is decided as an order or held for a person.

-- The state of each source in comanda.toml. A column that ends in _boot names the boot in which the time before it was
-- taken: if the clock is set later in that boot, the time moves along.
CREATE TABLE sources (
  name             TEXT    NOT NULL PRIMARY KEY CONSTRAINT sources_name CHECK (length(name) BETWEEN 1 AND 20),
  live_at          INTEGER,                     -- the first start without a trial; orders paid earlier are not decided automatically
  live_boot        TEXT    NOT NULL DEFAULT '',
  back_at          INTEGER NOT NULL DEFAULT 0,  -- the end of the last long stop; orders paid before it that come after it are held
  back_boot        TEXT    NOT NULL DEFAULT '',
  seen_at          INTEGER NOT NULL,            -- a heartbeat, about once an hour
  seen_boot        TEXT    NOT NULL DEFAULT '',
  pulled_at        INTEGER NOT NULL DEFAULT 0,  -- the start of the last complete pull
  pulled_boot      TEXT    NOT NULL DEFAULT '',
  pull_at          INTEGER NOT NULL DEFAULT 0,  -- when the next pull is due; the server that advances it makes the pull
  pull_error       TEXT    NOT NULL DEFAULT '',
  mapping          TEXT    NOT NULL DEFAULT '', -- the fingerprint of the expressions that read the stored orders
  list_state       TEXT    NOT NULL DEFAULT ''  -- how far its list is read since the last start or outage; refunds wait for it
                   CONSTRAINT sources_list_state CHECK (list_state IN ('', 'read', 'behind', 'wanted', 'reading')),
  list_at          INTEGER NOT NULL DEFAULT 0,  -- when list_state was set
  mapped_at        INTEGER NOT NULL DEFAULT 0,  -- since when it has had this mapping
  by_list          INTEGER NOT NULL DEFAULT 0,  -- 1: it has no webhook
  pull_failures    INTEGER NOT NULL DEFAULT 0,  -- consecutive ones
  missed_webhooks  INTEGER NOT NULL DEFAULT 0,  -- orders that only the list has brought since the last webhook
  count_from       INTEGER NOT NULL DEFAULT 0,  -- the first delivery that missed_webhooks does not cover yet
  records          TEXT    NOT NULL DEFAULT '', -- what can be fetched of a single order: '', 'refunds' or 'whole'
  pace_ms          INTEGER NOT NULL DEFAULT 0,  -- the longest time between two pulls; 0 without a list
  gap_from         INTEGER NOT NULL DEFAULT 0,  -- with gap_to: a period that the list no longer had, until a person has seen to it
  gap_to           INTEGER NOT NULL DEFAULT 0,
  list_denied      TEXT    NOT NULL DEFAULT '', -- why its list of refunds or disputes is not read
  relisted_epoch   INTEGER NOT NULL DEFAULT 0,  -- the last epoch in which its list was read completely
  relisted_through INTEGER NOT NULL DEFAULT 0,  -- the newest delivery at the end of the first such read
  live_in_doubt    INTEGER NOT NULL DEFAULT 0   -- 1: live_at has been seen in the future, so the true go-live may be earlier
) STRICT, WITHOUT ROWID;

-- The inbox of vendors' messages. A webhook is committed here before it gets its response.
CREATE TABLE deliveries (
  id           INTEGER PRIMARY KEY AUTOINCREMENT,
  source       TEXT    NOT NULL CONSTRAINT deliveries_source CHECK (length(source) BETWEEN 1 AND 20),
  came_by      TEXT    NOT NULL CONSTRAINT deliveries_came_by CHECK (came_by = 'webhook' OR came_by = 'pull'),
  received_at  INTEGER NOT NULL,
  digest       BLOB    NOT NULL CONSTRAINT deliveries_digest CHECK (length(digest) = 32), -- the SHA-256 of headers and body
  batch        INTEGER REFERENCES deliveries (id), -- the message that it was split from
  state        TEXT    NOT NULL DEFAULT 'waiting' -- the Delivery constants in store/shop explain each
               CONSTRAINT deliveries_state CHECK (
                 state = 'waiting'
                 OR state = 'decided'
                 OR state = 'known'
                 OR state = 'skipped'
                 OR state = 'held'
                 OR state = 'gone'
                 OR state = 'news'
                 OR state = 'split'
                 OR state = 'aside'
                 OR state = 'closed'
               ),
  reason       TEXT    NOT NULL DEFAULT '',
  order_id     TEXT    NOT NULL DEFAULT '',
  payment_id   TEXT    NOT NULL DEFAULT '', -- of refund news and cancellations: the payment that the vendor refunds
  news         TEXT    NOT NULL DEFAULT '', -- JSON: what the vendor said of a refund
  tries        INTEGER NOT NULL DEFAULT 0,
  due_at       INTEGER NOT NULL DEFAULT 0,  -- the next try
  settled_at   INTEGER,
  copies       INTEGER NOT NULL DEFAULT 0,  -- how often the same message came again
  has_body     INTEGER NOT NULL DEFAULT 1   -- 0 once its body is deleted
               CONSTRAINT deliveries_has_body CHECK (has_body IN (0, 1)),
  seq          INTEGER NOT NULL DEFAULT 0,
  CONSTRAINT deliveries_settled CHECK ((state = 'waiting') = (settled_at IS NULL))
) STRICT;

-- Deduplicates a source's messages.
CREATE UNIQUE INDEX deliveries_once ON deliveries (source, digest);

-- The unusable messages that a person has to look at.
CREATE INDEX deliveries_aside ON deliveries (id) WHERE state = 'aside';

-- The messages about an order.
CREATE INDEX deliveries_order ON deliveries (order_id) WHERE order_id <> '';

-- The messages about a payment.
CREATE INDEX deliveries_payment ON deliveries (payment_id) WHERE payment_id <> '';

-- A source's messages by state, oldest first. The waiting ones are its work queue.
CREATE INDEX deliveries_of ON deliveries (source, state, id);

-- The messages that await a retry and whose order is not known yet.
CREATE INDEX deliveries_unread ON deliveries (source, id) WHERE state = 'waiting' AND tries > 0 AND order_id = '';

-- The settled messages that still have a body, by age, for retention.
CREATE INDEX deliveries_bodies ON deliveries (source, settled_at) WHERE has_body = 1 AND settled_at IS NOT NULL;

-- Keeps delivery_counts right when a message changes its state or source.
CREATE TRIGGER deliveries_counts_move AFTER UPDATE OF source, state ON deliveries
BEGIN
  INSERT INTO delivery_counts (source, state, n)
  SELECT NEW.source, NEW.state, 1
  WHERE NEW.state <> 'waiting'
  ON CONFLICT (source, state) DO UPDATE SET n = n + 1;

  UPDATE delivery_counts SET n = n - 1 WHERE OLD.state <> 'waiting' AND source = OLD.source AND state = OLD.state;
END;

-- Takes a deleted message out of delivery_counts.
CREATE TRIGGER deliveries_counts_gone AFTER DELETE ON deliveries
BEGIN
  UPDATE delivery_counts SET n = n - 1 WHERE source = OLD.source AND state = OLD.state;
END;

-- A message's raw content, which can hold names and addresses. It is kept apart from deliveries because an updated row
-- leaves old copies in the file, which a deletion does not reach.
CREATE TABLE delivery_bodies (
  delivery_id  INTEGER PRIMARY KEY REFERENCES deliveries (id),
  headers      TEXT    NOT NULL, -- JSON: those that the mapping reads, with names in lower case
  body         BLOB    NOT NULL
) STRICT;

-- The vendor's response to the lookup that precedes a message's mapping.
CREATE TABLE delivery_answers (
  delivery_id  INTEGER PRIMARY KEY REFERENCES deliveries (id),
  answer       BLOB    NOT NULL
) STRICT;

-- The buyer's name in a message. A row is never updated, and is deleted with the body. An order shows its newest one.
CREATE TABLE delivery_names (
  delivery_id  INTEGER PRIMARY KEY REFERENCES deliveries (id),
  name         TEXT    NOT NULL CONSTRAINT delivery_names_name CHECK (name <> ''),
  name_fold    TEXT    NOT NULL
) STRICT;

-- The number of settled messages. Every message is inserted as waiting, and those are counted in deliveries_of, so a
-- webhook pays for no trigger.
CREATE TABLE delivery_counts (
  source  TEXT    NOT NULL,
  state   TEXT    NOT NULL,
  n       INTEGER NOT NULL,
  PRIMARY KEY (source, state)
) STRICT, WITHOUT ROWID;

-- An order as its source tells it: decided, held for a person, closed by a person, or cancelled at the shop (gone). Sales
-- at the till are in till_journal.
CREATE TABLE sales (
  order_id     TEXT    NOT NULL PRIMARY KEY CONSTRAINT sales_order CHECK (length(order_id) BETWEEN 1 AND 100),
  source       TEXT    NOT NULL CONSTRAINT sales_source CHECK (length(source) BETWEEN 1 AND 20),
  payment_id   TEXT    CONSTRAINT sales_payment CHECK (payment_id <> ''),
  delivery_id  INTEGER REFERENCES deliveries (id),
  came_by      TEXT    NOT NULL DEFAULT 'webhook', -- how it first arrived
  sale         TEXT    NOT NULL DEFAULT '', -- JSON: comanda's own format and the vendor's ids, without personal data
  paid_at      INTEGER,
  state        TEXT    NOT NULL
               CONSTRAINT sales_state CHECK (state = 'held' OR state = 'decided' OR state = 'closed' OR state = 'gone'),
  cause        TEXT    NOT NULL DEFAULT '', -- why it is or was held
  notice       TEXT    NOT NULL DEFAULT '', -- what a person must be told about a decided sale
  first_at     INTEGER NOT NULL,
  settled_at   INTEGER,
  seq          INTEGER NOT NULL DEFAULT 0,
  number       TEXT    NOT NULL DEFAULT '', -- the order number that shop and customer know
  number_fold  TEXT    NOT NULL DEFAULT '', -- without a leading #
  outline      TEXT    NOT NULL DEFAULT '', -- JSON: amount, currency and ids of a sale that had ended on arrival; or ''
  as_of        INTEGER NOT NULL DEFAULT 0,  -- the shop's time of its newest version, or 0; an older one changes nothing
  CONSTRAINT sales_settled CHECK ((state = 'held') = (settled_at IS NULL)),
  CONSTRAINT sales_held_has_cause CHECK (state <> 'held' OR cause <> '')
) STRICT;

-- Finds the sales that name a payment.
CREATE INDEX sales_payments ON sales (payment_id) WHERE payment_id IS NOT NULL;

-- The held sales in order.
CREATE INDEX sales_held ON sales (seq) WHERE state = 'held';

-- The held sales by cause.
CREATE INDEX sales_causes ON sales (cause, seq) WHERE state = 'held';

-- The sales with a notice for a person.
CREATE INDEX sales_notices ON sales (seq) WHERE notice <> '';

-- A source's sales that first arrived by a pull.
CREATE INDEX sales_pulled ON sales (source) WHERE came_by = 'pull';

-- Finds a sale by the shop's order number.
CREATE INDEX sales_numbers ON sales (number_fold) WHERE number_fold <> '';

-- The sales that their shop last reported as unpaid, by age.
CREATE INDEX sales_unpaid ON sales (source, paid_at) WHERE instr(sale, '"unpaid":true') > 0;

-- For each source, the addresses of the targets that are that same shop. Such a shop takes the stock of its own orders
-- itself. An address counts only while a real target has it.
CREATE TABLE shop_stocks (
  source          TEXT    NOT NULL PRIMARY KEY,
  inventory_url   TEXT    NOT NULL,
  release_url     TEXT    NOT NULL,
  refund_url      TEXT    NOT NULL,            -- only of a target whose refunds put stock back
  vendor          TEXT    NOT NULL DEFAULT '', -- the source's preset without its version; '' for a custom mapping
  followed_since  INTEGER NOT NULL DEFAULT 0   -- stock follows an order's changes at the shop from this time on
) STRICT, WITHOUT ROWID;

-- The sources whose shop keeps its own record of refunds, and must learn of money that is returned by hand.
CREATE TABLE shop_books (
  source      TEXT NOT NULL PRIMARY KEY,
  record_url  TEXT NOT NULL -- the refund target that records it there, or ''; counts only while a real target has it
) STRICT, WITHOUT ROWID;
