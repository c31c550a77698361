-- Orders and their decisions. An event, its order's decision and the resulting tickets are committed in one transaction.

-- Every accepted event. The primary key deduplicates a sender's retries.
CREATE TABLE events (
  event_id         TEXT    NOT NULL PRIMARY KEY CONSTRAINT events_id CHECK (length(event_id) BETWEEN 1 AND 100),
  order_id         TEXT    NOT NULL CONSTRAINT events_order CHECK (length(order_id) BETWEEN 1 AND 100),
  body             BLOB    NOT NULL,              -- the raw bytes of its first copy, until they are pruned
  received_at      INTEGER NOT NULL,
  digest           BLOB    NOT NULL DEFAULT X''   -- the SHA-256 of its order, which reveals an id that is reused for another
                   CONSTRAINT events_digest CHECK (length(digest) IN (0, 32)),
  outcome          TEXT    NOT NULL DEFAULT 'decided'
                   CONSTRAINT events_outcome CHECK (outcome IN ('decided', 'already_decided')),
  differs          TEXT    NOT NULL DEFAULT '[]', -- JSON: the fields that contradict the standing decision
  seq              INTEGER NOT NULL DEFAULT 0,
  source           TEXT    NOT NULL DEFAULT ''    -- the sender's name; '' for /webhooks/orders, '(till)' for the till
                   CONSTRAINT events_source CHECK (length(source) <= 20),
  webhook_id       TEXT    NOT NULL DEFAULT ''    -- the webhook-id header of the first copy, or ''
                   CONSTRAINT events_webhook_id CHECK (length(webhook_id) <= 100),
  clock_untrusted  TEXT    NOT NULL DEFAULT ''    -- why the clock could not check its signature's age, or ''
                   CONSTRAINT events_clock_untrusted CHECK (
                     clock_untrusted = ''
                     OR clock_untrusted = 'not synchronised'
                     OR clock_untrusted = 'before the build'
                     OR clock_untrusted = 'before the newest row'
                   ),
  settled_seq      INTEGER                        -- when a person or a later event resolved the contradiction
) STRICT;

-- An order's later events, and those that another client has inserted. orders.event_id leads to the deciding one, so an
-- ordinary order writes nothing here.
CREATE INDEX events_order_id ON events (order_id) WHERE outcome <> 'decided' OR seq = 0;

-- The contradictions that are not resolved yet.
CREATE INDEX events_differing ON events (seq) WHERE differs <> '[]' AND settled_seq IS NULL;

-- How often an accepted event came again. It is written in the background, so a kill may lose the last second. No decision
-- depends on it.
CREATE TABLE event_copies (
  event_id  TEXT    NOT NULL PRIMARY KEY,
  copies    INTEGER NOT NULL CONSTRAINT event_copies_some CHECK (copies > 0),
  first_at  INTEGER NOT NULL,
  last_at   INTEGER NOT NULL,
  seq       INTEGER NOT NULL
) STRICT, WITHOUT ROWID;

-- One row for each order, which is decided once: its goods go out if it has credit, and otherwise it is refunded. Search
-- and reports refer to an order by its rowid, which they call its number.
CREATE TABLE orders (
  order_id       TEXT    NOT NULL PRIMARY KEY CONSTRAINT orders_id CHECK (length(order_id) BETWEEN 1 AND 100),
  event_id       TEXT    NOT NULL,              -- the event that decided it
  customer_id    TEXT    NOT NULL,
  amount         TEXT    NOT NULL CONSTRAINT orders_amount CHECK (amount <> ''),
  currency       TEXT    NOT NULL CONSTRAINT orders_currency CHECK (length(currency) = 3),
  category       TEXT    NOT NULL,
  priority       TEXT    NOT NULL,
  credit_ok      INTEGER NOT NULL CONSTRAINT orders_credit_ok CHECK (credit_ok IN (0, 1)),
  decision       TEXT    NOT NULL CONSTRAINT orders_decision CHECK (decision IN ('refund', 'inventory')),
  decided_at     INTEGER NOT NULL,
  line_items     TEXT    NOT NULL DEFAULT '[]', -- JSON
  seq            INTEGER NOT NULL DEFAULT 0,
  compensating   INTEGER NOT NULL DEFAULT 0     -- 1: a line was rejected, so the others are reversed before a refund; stays 1
                 CONSTRAINT orders_compensating CHECK (compensating IN (0, 1)),
  credit_source  TEXT    NOT NULL DEFAULT '',   -- 'book', 'remote', 'book: remote silent', 'person', or '' without a credit check
  unpaid         INTEGER NOT NULL DEFAULT 0,    -- 1: the shop has no money for it, so none can go back
  CONSTRAINT orders_decision_follows_credit CHECK ((decision = 'inventory') = (credit_ok = 1))
) STRICT;

-- The orders that are or were compensated after a rejected line.
CREATE INDEX orders_compensating ON orders (order_id) WHERE compensating = 1;

-- A model's classification of an order after its decision. The class that the rules gave stays in orders.
CREATE TABLE classes (
  order_id       TEXT    NOT NULL PRIMARY KEY CONSTRAINT classes_order CHECK (length(order_id) BETWEEN 1 AND 100),
  class          TEXT    NOT NULL CONSTRAINT classes_class CHECK (length(class) <= 100),
  classified_by  TEXT    NOT NULL             -- 'model' and its name, or 'rules' while no response was usable
                 CONSTRAINT classes_by CHECK (classified_by = 'rules' OR classified_by LIKE 'model _%'),
  failure        TEXT    NOT NULL DEFAULT '', -- why the newest response was not usable
  tries          INTEGER NOT NULL CONSTRAINT classes_tries CHECK (tries > 0),
  classified_at  INTEGER NOT NULL,
  CONSTRAINT classes_rules_have_failure CHECK ((classified_by = 'rules') = (failure <> ''))
) STRICT, WITHOUT ROWID;

-- A bounded log of refused requests, so that no order is lost silently.
CREATE TABLE refused_bodies (
  id           INTEGER PRIMARY KEY AUTOINCREMENT,
  received_at  INTEGER NOT NULL,
  problem      TEXT    NOT NULL,
  detail       TEXT    NOT NULL,
  event_id     TEXT,
  body         BLOB    NOT NULL CONSTRAINT refused_body_bounded CHECK (length(body) <= 4096), -- cut off at the limit
  body_bytes   INTEGER NOT NULL,          -- the size of the whole body
  seq          INTEGER NOT NULL DEFAULT 0,
  order_id     TEXT,                      -- the order's later arrival resolves the refusal
  digest       BLOB,                      -- the SHA-256 of the whole body; with source, the delivery's key once it is accepted
  source       TEXT,
  dismissed    INTEGER NOT NULL DEFAULT 0 -- 1: a person has dismissed it
) STRICT;
