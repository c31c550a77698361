// Package repair makes a working file of a damaged one, in a scratch folder. Package salvage copies the rows, which package btree
// reads page by page. This package then compares the rows with their witnesses (witnesses.go), makes them agree with each other
// (mend.go), closes the guards whose rows may be lost (guards.go), and begins an epoch unless nothing is lost (finish.go). Package
// backup swaps the files.
//
// Invariants, and the tests that hold them:
//
//   - the damaged file and its -wal are only read: TestRepairReadsTheWAL
//   - each row that is missing or changed is reported, and no refund goes out twice: e2e's TestRepairTrial
//   - a kill or a full disk leaves the damaged file or the repaired one: TestKillAtEachStageOfARepair, e2e's TestRepairOnAFullDisk
//   - no row comes from a free page or a stale -wal: TestRepairCopiesNoFreePage, TestRepairReadsTheWAL
//   - a file that has lost no row begins no epoch: TestRepairOfEachKindOfPage
//   - if rows about money may be lost, each refund of an earlier order needs a person: TestRefundsWaitAfterRepair
//   - a lost row opens nothing: TestRepairKeepsGuardsClosed
//   - nor does a valid page with the wrong rows: TestRepairOfAMisdirectedWrite, TestRepairOfADroppedWrite
//   - if a lost order can't be named, the refund of each order without a time needs a person: TestUndatedRefundsAfterRepair
//
// A table that follows from others is made anew, and its damage is no loss (topics.go). A lost ticket, ledger row, event or
// customer is made again as far as other rows tell. A lost order is not, since its decision is unknown. Its events are left out,
// so that its sender can repeat it, and the operator log names it, so that its refund still needs a person.
//
// SQLite has no checksums, so a blank sector within a blob is known only by where its zeros begin and end (btree/zeros.go). One
// that adjoins a longer run of the blob's own zeros passes as data. One that ends an R*Tree's node is reported, since the node
// counts its cells (salvage/blanked.go).
//
// # What follows a loss
//
//   - Orders may leave no trace, as in a file that was cut short. Then, until 90 days after --caught-up, the
//     refund of each order that carries no time waits for a person too, since it may be one of them. If a sender repeats one
//     later than that, it looks new, and could be refunded a second time. New orders that carry their time and sales at the
//     till are not held.
//   - Users, tokens, pauses and limits whose rows are lost stay closed. "comanda repair" says what you must open again.
//   - A lost order can be sent again at any time, and its refund waits for a person. A lost ticket comes back for review,
//     unless it was done. The money of the till's sales and returns is booked again from its journal. An application's own
//     tables, views and triggers are copied too; a damaged full-text table begins empty, and its remains are in tables named
//     damaged_…. "comanda doctor" goes on reporting the gaps, such as missing receipt numbers. SQLite's pages have no
//     checksums, so a repair compares users, tokens, pauses and limits with the operator log, and tickets with the ledger. A
//     row that contradicts them counts as lost. It can't see a changed digit elsewhere.
package repair
