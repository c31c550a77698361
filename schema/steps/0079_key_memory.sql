-- The facts that prove after a restore or a failover that a service still remembers the keys which the original may have used.

ALTER TABLE epochs ADD COLUMN promoted INTEGER NOT NULL DEFAULT 0;
ALTER TABLE epochs ADD COLUMN parted_at INTEGER NOT NULL DEFAULT 0;
ALTER TABLE epochs ADD COLUMN parted_boot TEXT NOT NULL DEFAULT '';
ALTER TABLE epochs ADD COLUMN parted_boot_ms INTEGER NOT NULL DEFAULT 0;
ALTER TABLE epochs ADD COLUMN parted_synchronised INTEGER NOT NULL DEFAULT 0;
ALTER TABLE epochs ADD COLUMN parted_seq INTEGER NOT NULL DEFAULT 0;

ALTER TABLE clock ADD COLUMN backup_at INTEGER NOT NULL DEFAULT 0;
ALTER TABLE clock ADD COLUMN backup_boot TEXT NOT NULL DEFAULT '';
ALTER TABLE clock ADD COLUMN backup_boot_ms INTEGER NOT NULL DEFAULT 0;
ALTER TABLE clock ADD COLUMN backup_synchronised INTEGER NOT NULL DEFAULT 0;
ALTER TABLE clock ADD COLUMN backup_seq INTEGER NOT NULL DEFAULT 0;

ALTER TABLE targets ADD COLUMN key_ttl_ms INTEGER;
ALTER TABLE targets ADD COLUMN key_ttl_seq INTEGER NOT NULL DEFAULT 0;
ALTER TABLE targets ADD COLUMN key_format TEXT NOT NULL DEFAULT '';

ALTER TABLE attempts ADD COLUMN added_in_gap INTEGER NOT NULL DEFAULT 0;

UPDATE epochs SET promoted = 1
WHERE cause IN ('taken over by an asynchronous standby', 'recovered to an earlier time or taken over by an unverified standby');
