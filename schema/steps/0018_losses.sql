-- Acknowledged data that the file lacks. No order is taken until an operator has accepted the loss.
CREATE TABLE losses (
  id        INTEGER NOT NULL PRIMARY KEY CONSTRAINT losses_one_row CHECK (id = 1),
  missing   INTEGER NOT NULL DEFAULT 0, -- sequence numbers that a dead process had acknowledged; 0 again once accepted
  accepted  INTEGER NOT NULL DEFAULT 0  -- incomplete orders that the shop goes on with
) STRICT;
-- Losses that were reported before this step close no shop.
INSERT INTO losses (id, accepted) SELECT 1, coalesce(max(lost), 0) FROM unclean_stops;
