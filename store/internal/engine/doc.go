// Package engine keeps one SQLite file: it opens and migrates it, commits writes in groups, serves reads from a pool,
// keeps the -wal short and survives a full disk. Behind seam.go it does the same work on a PostgreSQL server, through
// package postgres. It knows no orders or tickets. Of a file's tables it uses schema_steps and sequence, and
// before an upgrade it looks into three more to learn whether the file was ever used. store/DESIGN.md has the reasons for the design.
//
// All writes of a process share one connection, which one goroutine at a time uses (turn.go). Calls of [DB.Update] that arrive together are the
// members of a group: one BEGIN IMMEDIATE, one fsync, and an answer to each after the commit. [DB.View] reads one
// snapshot for a limited time. Start reading at open.go, commit.go and tx.go.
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
package engine
