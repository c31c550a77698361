-- The facts that prove after a restore or a failover that a service still remembers the keys which the original may have used.

ALTER TABLE epochs ADD COLUMN promoted bigint NOT NULL DEFAULT 0;
ALTER TABLE epochs ADD COLUMN parted_at bigint NOT NULL DEFAULT 0;
ALTER TABLE epochs ADD COLUMN parted_boot text COLLATE "C" NOT NULL DEFAULT '';
ALTER TABLE epochs ADD COLUMN parted_boot_ms bigint NOT NULL DEFAULT 0;
ALTER TABLE epochs ADD COLUMN parted_synchronised bigint NOT NULL DEFAULT 0;
ALTER TABLE epochs ADD COLUMN parted_seq bigint NOT NULL DEFAULT 0;

ALTER TABLE clock ADD COLUMN backup_at bigint NOT NULL DEFAULT 0;
ALTER TABLE clock ADD COLUMN backup_boot text COLLATE "C" NOT NULL DEFAULT '';
ALTER TABLE clock ADD COLUMN backup_boot_ms bigint NOT NULL DEFAULT 0;
ALTER TABLE clock ADD COLUMN backup_synchronised bigint NOT NULL DEFAULT 0;
ALTER TABLE clock ADD COLUMN backup_seq bigint NOT NULL DEFAULT 0;

ALTER TABLE targets ADD COLUMN key_ttl_ms bigint;
ALTER TABLE targets ADD COLUMN key_ttl_seq bigint NOT NULL DEFAULT 0;
ALTER TABLE targets ADD COLUMN key_format text COLLATE "C" NOT NULL DEFAULT '';

ALTER TABLE attempts ADD COLUMN added_in_gap bigint NOT NULL DEFAULT 0;

UPDATE epochs SET promoted = 1
WHERE cause IN ('taken over by an asynchronous standby', 'recovered to an earlier time or taken over by an unverified standby');
