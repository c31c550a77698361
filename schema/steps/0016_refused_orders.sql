-- A refused body names its order, so that the order's later arrival settles it.
ALTER TABLE refused_bodies ADD COLUMN order_id TEXT;
-- SHA-256 of the whole body. With a source, the pair is the key that the delivery has once it is accepted.
ALTER TABLE refused_bodies ADD COLUMN digest BLOB;
ALTER TABLE refused_bodies ADD COLUMN source TEXT;
ALTER TABLE refused_bodies ADD COLUMN dismissed INTEGER NOT NULL DEFAULT 0;

UPDATE refused_bodies SET order_id = nullif(json_extract(CAST(body AS TEXT), '$.order_id'), ''),
  event_id = coalesce(event_id, nullif(json_extract(CAST(body AS TEXT), '$.event_id'), ''))
WHERE json_valid(CAST(body AS TEXT));
