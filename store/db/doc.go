// Package db runs the transactions of one database: a SQLite file, or a PostgreSQL server through package postgres. It opens
// and migrates the database, commits writes in groups and serves reads from a pool. It knows no orders or tickets. Of a
// file's tables it uses schema_steps and sequence, and before an upgrade it looks into three more to learn whether the file
// was ever used. store/DESIGN.md has the reasons for the design.
//
// All writes of a process share one connection, which one goroutine at a time uses. Calls of [DB.Update] that arrive together
// are the members of a group: one BEGIN IMMEDIATE, one fsync, and an answer to each after the commit. [DB.View] reads one
// snapshot for a limited time.
//
// # The files, in reading order
//
//  1. A transaction: commit.go has the group commit, tx.go and rows.go the statements, read.go the readers, and errors.go
//     the errors. query.go runs a single query, such as an operator's.
//  2. The two databases: seam.go has the operations in which they differ. conn.go has a connection and SQLite's settings,
//     and direct.go and wal_batch.go the writer of a file. pipeline.go and optimistic.go save round trips to a server.
//  3. A start: open.go, with options.go and path.go. migrate.go creates and upgrades the schema, sql_tokens.go compares
//     definitions, and dump.go takes back a file that was rebuilt from a dump.
//  4. While it runs: listen.go notices the commits of other processes, wal.go keeps the -wal short, and statistics.go serves
//     the query planner. writer_state.go reports on the writer, and clock.go measures ages.
//  5. Faults: disk_space.go handles a full disk, damage.go a corrupt file, and moved.go a file that was moved, overwritten or
//     put beside the wrong -wal.
//  6. An application in the same file: pool.go has its connections, shared.go its transactional functions, and
//     application_tables.go its tables.
//  7. Backups and erasure: inspect.go reads a file without a DB, snapshot.go copies one, swap.go replaces one, and wipe.go
//     zeroes the remains of deleted rows.
//
// guards.go has the constants that the seeded bugs switch off.
//
// # Invariants, and the tests that hold them
//
//   - No member is answered before its commit: TestGroupSharesCommits.
//   - A failing member fails alone: TestGroupOneFailingMemberAlone.
//   - After a failed statement the transaction does nothing more: TestNothingGoesOnAfterAnError.
//   - A failed COMMIT is an unknown outcome for the whole group: TestCommitThatFails.
//   - A file of another or a newer program is not touched: TestRefusedFilesStayUntouched.
//   - Every read ends, so the -wal stays under 64 MB, unless another program or the doctor reads on: TestReadsEnd, TestWALStaysShort.
//
// The tests of the layers above hold these:
//
//   - A full disk refuses new work and leaves room to finish accepted work: TestBallastIsGivenUp.
//   - An answered commit survives a power cut: TestPowerLoss, TestFailedSyncThenKillThenPowerLoss.
//   - Nothing is committed to a file that was moved or migrated meanwhile: TestMovedFileTakesNothing,
//     TestNewerSchemaUnderAnOpenFile.
//   - Only SQLite opens the database and its -shm, since any close drops the process's locks: TestNothingOpensAnOpenFile.
//
// # The writer of a file
//
// It runs its statements on SQLite itself (direct.go), and batches a commit's frames into one write (wal_batch.go). Only these
// two files of the package use unsafe, which store/DESIGN.md explains. An application's transactional functions borrow its
// connection, and share commits of their own (shared.go). A row statement is written once for both databases (rows.go).
//
// # Long reads
//
// Once the -wal has 24 MB a read gets only 1 s, and at 48 MB commits wait for the readers. Another program's endless read can't
// be cut short: orders then wait up to 12 s now and then, and the doctor warns above 128 MB. In comanda sql, one slow function
// runs to its end, and a large sort needs room in TMPDIR or /var/tmp.
//
// # Round trips
//
// On PostgreSQL a statement costs little beside its round trip. Tx.Together and Map run independent parts of a transaction as
// coroutines, whose statements go out at once (pipeline.go); on a file they are plain loops. A read sends BEGIN with its first
// statements, answers a repeated question from memory, and does not wait for its ROLLBACK. Many rows of one table are written
// by one statement (ExecRows). Acts on money can't go together, so DB.InTurns gives each order a transaction of its own on a
// server. TestRoundTrips bounds every page, and the time for which each long job holds the lock.
//
// # A full disk
//
// At 98 % the store stops keeping statistics and refused requests. The ballast has up to 8 MiB, which is enough for a small
// backlog only, and there is none on ZFS.
//
// # A start
//
// Open refuses a foreign or newer file untouched, and one beside the wrong -wal. It also refuses NFS, SMB, 9P, AFS,
// Ceph, Lustre, sshfs and virtiofs, and warns of FAT, exFAT, tmpfs and other FUSE filesystems. It rewrites the -wal that a
// killed process left, takes a dump back, and migrates. Arrive then finds processes that ended uncleanly. Their lock files say
// which sequence number they had acknowledged, so a disk that lost synced data is noticed. That note is not synced, so a lying
// disk may lose it too. If another program holds the write lock for the first 5 s, the -wal is only synced, not rewritten.
//
// After an unclean stop, "checked" in the log means that quick_check passes, every accepted event has its decision and tickets,
// ledger and effects agree, and the file reaches the noted number. A file of up to 4 MiB is checked before the first answer,
// and a larger one in the background.
//
// # An upgrade
//
// It holds the write lock from its backup on. Every 2 s it tells the log and systemd how far it is, which extends the start's
// timeout. After a kill it repeats only the index or column that it was adding, and SIGTERM lets that part finish.
//
// # Optimistic transactions
//
// A person's acts and the sets of the customer index run under the lock. So does a refund by the API for a decided order, since
// its book reads the new ticket's id, and a claim that frees void leases, in a few round trips for each lease.
//
// The lock is still held while the server runs a batch and syncs it. Processes share no sync, so more servers make more and
// smaller commits, and these take turns.
//
// A function that runs as an optimistic transaction must keep to these rules:
//
//   - It changes nothing but its own results, since most of its runs see wrong rows.
//   - Its sequence numbers are stand-ins, which the server replaces in numbers and in texts. It must not hash them or hand them
//     to its caller. TestPostgresDailyWorkIsOptimistic finds a stand-in in answers, requests and rows, but not inside a hash.
//   - Its reads have the same arguments in each run, and their rows have an order.
//   - It does not read the id of a row that it inserts, since the rehearsal draws another. It finds the row by its key.
//   - It reads for many rows before it writes for any, or each row costs a round trip.
//   - It calls Expect before a write that returns rows, or changes more than one. Otherwise it rehearses the wrong branch,
//     which is logged at the level debug (TestNothingIsRehearsedInVain).
//   - It calls AwaitAnswers before work that is of no use with guessed rows, such as reading the tickets that a claim has
//     chosen.
//   - It calls Do where the count of a write is of no use, and AllowStale for a read that may be outdated. The choice of a
//     claim's tickets or of its probe is such a read, and its UPDATE checks them again. Others draw the id of an attempt, or
//     see whether the outbox is empty.
//
// A batch may still be on its way when its sender has lost the connection. The search for its token therefore also writes a row
// that stops it (TestLateOptimisticTxIsStopped).
package db
