-- Orders that rules hand on to other systems, and tickets that go out in turn.

-- A ticket is not claimed before each ticket that it comes after is done or discarded.
CREATE TABLE turns (
  ticket_id  INTEGER NOT NULL REFERENCES outbox (id) ON DELETE CASCADE,
  after_id   INTEGER NOT NULL REFERENCES outbox (id) ON DELETE CASCADE,
  PRIMARY KEY (ticket_id, after_id),
  CONSTRAINT turns_follow_the_ids CHECK (after_id < ticket_id)
) STRICT, WITHOUT ROWID;
CREATE INDEX turns_after ON turns (after_id);

-- The frozen body of a request with personal data. Like a message's body, it stands apart from the rows that change.
CREATE TABLE private_letters (
  ticket_id  INTEGER PRIMARY KEY REFERENCES outbox (id) ON DELETE CASCADE,
  body       BLOB    NOT NULL
) STRICT;

-- One row for each order that came while a rule on orders existed.
CREATE TABLE handovers (
  order_id       TEXT    NOT NULL PRIMARY KEY,
  accepted       INTEGER NOT NULL DEFAULT 0,
  version        INTEGER NOT NULL DEFAULT 0,    -- of the last moment; 1 is order.accepted
  cancellations  INTEGER NOT NULL DEFAULT 0,
  told           TEXT    NOT NULL DEFAULT '{}', -- JSON: a digest of each field as that moment had it
  as_of          INTEGER NOT NULL DEFAULT 0,    -- the shop's time of the newest word on the order
  sale_digest    TEXT    NOT NULL DEFAULT '',
  buyer_digest   TEXT    NOT NULL DEFAULT ''    -- '' if the shop has never named a buyer
) STRICT, WITHOUT ROWID;

-- The shop's newest word on such an order, kept as long as its messages are. A row is replaced, never updated.
CREATE TABLE handover_details (
  order_id  TEXT    NOT NULL PRIMARY KEY,
  source    TEXT    NOT NULL,
  noted_at  INTEGER NOT NULL,
  sale      TEXT    NOT NULL,
  buyer     TEXT    NOT NULL -- JSON: name, e-mail, phone and addresses
) STRICT;
CREATE INDEX handover_details_by_age ON handover_details (source, noted_at);
