-- The success of a ticket that holds no other back leaves outbox_counts_move nothing to do, so it no longer runs then. Its text
-- is edited in place, since triggers fire by their order of creation.
PRAGMA writable_schema = ON;
UPDATE sqlite_schema SET sql = replace(sql, '''issue_refund''',
  '''issue_refund'' AND (EXISTS (SELECT 1 FROM lines WHERE ticket_id = OLD.id) OR EXISTS (SELECT 1 FROM turns))')
WHERE type = 'trigger' AND name = 'outbox_counts_move';
PRAGMA writable_schema = RESET;
