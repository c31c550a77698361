-- The refunds that were weighed against a limit.

CREATE TABLE limited_refunds (
  ticket_id   INTEGER NOT NULL PRIMARY KEY REFERENCES outbox (id),
  counted_at  INTEGER,                    -- when it was let out; NULL while it is held
  released    INTEGER NOT NULL DEFAULT 0  -- 1: a person lets it out beyond the limit
) STRICT;
CREATE INDEX limited_refunds_counted ON limited_refunds (counted_at);
