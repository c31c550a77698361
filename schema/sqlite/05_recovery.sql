-- Crashes and restores: how the database notices that a process died, that commits are missing, or that it is a copy.

-- The running servers and relays. A clean stop deletes the row, so a row whose lock file is free means a kill or a power
-- cut.
CREATE TABLE processes (
  holder      TEXT    NOT NULL PRIMARY KEY, -- the process's id in leases and lock files
  pid         INTEGER NOT NULL,
  started_at  INTEGER NOT NULL
) STRICT, WITHOUT ROWID;

-- Each discovery of dead processes, with the result of the check that followed.
CREATE TABLE unclean_stops (
  id           INTEGER PRIMARY KEY AUTOINCREMENT,
  found_at     INTEGER NOT NULL,
  checker      TEXT    NOT NULL CONSTRAINT unclean_stops_checker CHECK (checker <> ''), -- the holder that runs the check
  in_flight    TEXT    NOT NULL DEFAULT '[]' -- JSON: the tickets that the dead processes had claimed
               CONSTRAINT unclean_stops_in_flight CHECK (json_valid(in_flight)),
  missing      INTEGER NOT NULL DEFAULT 0    -- acknowledged sequence numbers that the file lacked
               CONSTRAINT unclean_stops_missing CHECK (missing >= 0),
  checked_at   INTEGER,
  report       TEXT    NOT NULL DEFAULT '',
  damage       TEXT    NOT NULL DEFAULT '',  -- the corruption that was found, or ''
  lost         INTEGER NOT NULL DEFAULT 0 CONSTRAINT unclean_stops_lost CHECK (lost >= 0), -- acknowledged rows that are missing
  contradicts  INTEGER NOT NULL DEFAULT 0    -- rows that contradict others
               CONSTRAINT unclean_stops_contradicts CHECK (contradicts >= 0),
  CONSTRAINT unclean_stops_check_has_report CHECK ((checked_at IS NULL) = (report = ''))
) STRICT;

-- Acknowledged data that the file lacks. No order is taken until an operator has accepted the loss.
CREATE TABLE losses (
  id        INTEGER NOT NULL PRIMARY KEY CONSTRAINT losses_one_row CHECK (id = 1),
  missing   INTEGER NOT NULL DEFAULT 0, -- sequence numbers that a dead process had acknowledged; 0 once accepted
  accepted  INTEGER NOT NULL DEFAULT 0  -- incomplete orders that the shop goes on with
) STRICT;

INSERT INTO losses (id) VALUES (1);

-- Where the file was last used, by which a copy is recognised. The first start writes the row. Backups rely on this table
-- being one page without an index.
CREATE TABLE home (
  id       INTEGER NOT NULL PRIMARY KEY CONSTRAINT home_one_row CHECK (id = 1),
  machine  TEXT    NOT NULL DEFAULT '', -- a hash of the machine's id; '' accepts the next machine
  inode    INTEGER NOT NULL DEFAULT 0,  -- of the file at the last start; 0 if unknown
  used_by  TEXT    NOT NULL DEFAULT '', -- the holder that started last; '' after a clean stop; 'backup' in a backup
  born_at  INTEGER NOT NULL DEFAULT 0,  -- the birth time of the file at the last start, in Unix nanoseconds; 0 if unknown
  known_at INTEGER NOT NULL DEFAULT 0   -- in an unconfirmed copy, the time of its newest rows at its first start; otherwise 0
) STRICT;

-- An epoch begins when a copy takes the original's place. Between known_at and began_at, the original may have done work
-- that the copy does not know of.
CREATE TABLE epochs (
  id                   INTEGER PRIMARY KEY,
  cause                TEXT    NOT NULL,
  known_at             INTEGER NOT NULL,
  began_at             INTEGER NOT NULL,
  boot                 TEXT    NOT NULL,            -- with boot_ms: began_at by the machine's boot clock
  boot_ms              INTEGER NOT NULL,
  synchronised         INTEGER NOT NULL,            -- 1: began_at is from a synchronised clock
  addresses            TEXT    NOT NULL,            -- JSON: the address of each real target at that time
  seq                  INTEGER NOT NULL,
  caught_up_at         INTEGER,                     -- when an operator said that no more orders from before the epoch will come
  caught_up_seq        INTEGER,
  promoted             INTEGER NOT NULL DEFAULT 0,  -- 1: a failover, and no restore
  parted_at            INTEGER NOT NULL DEFAULT 0,  -- surely before the histories of original and copy diverged; 0: unknown
  parted_boot          TEXT    NOT NULL DEFAULT '', -- with parted_boot_ms: parted_at by a boot clock
  parted_boot_ms       INTEGER NOT NULL DEFAULT 0,
  parted_synchronised  INTEGER NOT NULL DEFAULT 0,  -- 1: parted_at is from a synchronised clock
  parted_seq           INTEGER NOT NULL DEFAULT 0,  -- the changes up to this one are the original's
  compared             INTEGER NOT NULL DEFAULT 0,  -- 1: the replaced file has told what each run did in the gap
  workflows            TEXT    NOT NULL DEFAULT 'null' -- JSON: the digest of each workflow at known_at
) STRICT;

-- What the file that a restore has replaced knew better than the backup. A row is deleted once it is dealt with.
CREATE TABLE comanda_differences (
  id        INTEGER NOT NULL PRIMARY KEY, -- a sequence number
  subject   TEXT    NOT NULL,             -- an order's id, a customer's id or an idempotency key
  kind      TEXT    NOT NULL,             -- see outbox.DifferenceKind
  item      TEXT    NOT NULL,             -- tells several of one subject and kind apart, or is ''
  known     TEXT    NOT NULL              -- JSON: what the replaced file knew
            CONSTRAINT comanda_differences_known CHECK (json_valid(known)),
  found_at  INTEGER NOT NULL
) STRICT;

CREATE UNIQUE INDEX comanda_differences_subject ON comanda_differences (subject, kind, item);
