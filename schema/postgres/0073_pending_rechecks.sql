-- For how long the checks of an order's refunds have found one pending.

ALTER TABLE rechecks ADD COLUMN pending_ms bigint NOT NULL DEFAULT 0;
