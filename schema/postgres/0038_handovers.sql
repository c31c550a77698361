-- Orders that rules hand on to other systems, and tickets that go out in turn.

CREATE TABLE turns (
  ticket_id  bigint NOT NULL REFERENCES outbox (id) ON DELETE CASCADE,
  after_id   bigint NOT NULL REFERENCES outbox (id) ON DELETE CASCADE,
  PRIMARY KEY (ticket_id, after_id),
  CONSTRAINT turns_follow_the_ids CHECK (after_id < ticket_id)
);
CREATE INDEX turns_after ON turns (after_id);

CREATE TABLE private_letters (
  ticket_id  bigint NOT NULL PRIMARY KEY REFERENCES outbox (id) ON DELETE CASCADE,
  body       bytea  NOT NULL
);

CREATE TABLE handovers (
  order_id       text COLLATE "C" NOT NULL PRIMARY KEY,
  accepted       bigint NOT NULL DEFAULT 0,
  version        bigint NOT NULL DEFAULT 0,
  cancellations  bigint NOT NULL DEFAULT 0,
  told           text COLLATE "C" NOT NULL DEFAULT '{}',
  as_of          bigint NOT NULL DEFAULT 0,
  sale_digest    text COLLATE "C" NOT NULL DEFAULT '',
  buyer_digest   text COLLATE "C" NOT NULL DEFAULT ''
);

CREATE TABLE handover_details (
  order_id  text COLLATE "C" NOT NULL PRIMARY KEY,
  source    text COLLATE "C" NOT NULL,
  noted_at  bigint NOT NULL,
  sale      text COLLATE "C" NOT NULL,
  buyer     text COLLATE "C" NOT NULL
);
CREATE INDEX handover_details_by_age ON handover_details (source, noted_at);
