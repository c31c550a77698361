-- An event that contradicts its order's decision is settled by a person, or by a later event that agrees with the decision.
ALTER TABLE events ADD COLUMN settled_seq INTEGER;

UPDATE events SET settled_seq = (SELECT min(good.seq) FROM events AS good WHERE good.order_id = events.order_id
  AND (good.outcome <> 'decided' OR good.seq = 0) AND good.differs = '[]' AND good.seq > events.seq)
WHERE differs <> '[]';

DROP INDEX IF EXISTS events_differing;
CREATE INDEX events_differing ON events (seq) WHERE differs <> '[]' AND settled_seq IS NULL;
