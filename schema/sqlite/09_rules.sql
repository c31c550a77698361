-- Rules add a ticket when something happens (a moment), for example to hand an accepted order over to another system.

-- The [[rule]] settings of the server or relay that started last. They are stored because any process may cause a moment.
CREATE TABLE rules (
  moment  TEXT NOT NULL, -- such as order.accepted
  ticket  TEXT NOT NULL, -- the name of an [effect.NAME]
  PRIMARY KEY (moment, ticket)
) STRICT, WITHOUT ROWID;

-- What rules have reported of an order, so that a change can be detected. An order has a row if it came while a rule on
-- orders existed.
CREATE TABLE handovers (
  order_id       TEXT    NOT NULL PRIMARY KEY,
  accepted       INTEGER NOT NULL DEFAULT 0,
  version        INTEGER NOT NULL DEFAULT 0,    -- of the last moment; 1 is order.accepted
  cancellations  INTEGER NOT NULL DEFAULT 0,
  told           TEXT    NOT NULL DEFAULT '{}', -- JSON: a digest of each field at that moment
  as_of          INTEGER NOT NULL DEFAULT 0,    -- the shop's time of its newest version
  sale_digest    TEXT    NOT NULL DEFAULT '',
  buyer_digest   TEXT    NOT NULL DEFAULT ''    -- '' if the shop has never named a buyer
) STRICT, WITHOUT ROWID;

-- The shop's newest version of such an order, kept as long as its messages. It has personal data, so a row is replaced and
-- never updated.
CREATE TABLE handover_details (
  order_id  TEXT    NOT NULL PRIMARY KEY,
  source    TEXT    NOT NULL,
  noted_at  INTEGER NOT NULL,
  sale      TEXT    NOT NULL, -- JSON
  buyer     TEXT    NOT NULL  -- JSON: name, e-mail, phone and addresses
) STRICT;

-- A source's details by age, for retention.
CREATE INDEX handover_details_by_age ON handover_details (source, noted_at);
