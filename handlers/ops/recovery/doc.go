// Package recovery is the way back after a loss: it notices a database that can't be used, repairs it, finds and opens backups, and keeps a restore's
// state while the server starts anew. The console has its pages, and package app runs its steps with the database closed.
//
// Invariants, and the tests in package app that hold them:
//
//   - a restored file is held until the start that follows the owner's confirmation: TestKillAtEachStepOfARestore
//   - a backup that is only looked at replaces nothing and sends nothing: TestOnlyLook
//   - beside the traces of a shop that mattered, no new database is made unasked: TestLostFileIsNoticed
//   - with managed settings, each accident ends in a selling shop by pages alone, and its remains stay: e2e's TestAccidents
//   - a key that merely opens a backup lets nobody in: TestOnlyTheKeptKeyLetsIn
//   - a new database has the guards of the lost one: TestBeginningAnewKeepsTheGuards
//   - after beginning anew the lost shop's backup can be restored, and no other shop's: TestBeginningAnewIsNotFinal
//   - only a backup that the owner was shown is restored: TestTwoOwnersRestore
//   - no route answers from a stand-in, and no token is judged by one: TestNoRouteAnswersFromAStandIn
//   - a repair that may have lost rows replaces nothing unasked: TestARepairIsComparedWithTheBackup
//   - a file that has lost rows gets its guards back: TestARepairKeepsTheGuards, TestLostCommitsAreAcceptedOnThePage
//   - a backup without trade is never proposed over one that may have some: TestANewBoxProposesNoEmptyBackup
//   - only the kept key puts damaged settings back, and nothing else changes: TestDamagedSettingsHaveAPage
//   - one repair runs at a time, and a stop leaves the damaged file: TestALongRepairRunsOnceInTheBackground
//
// # How a loss is noticed
//
// For a Managed shop, a start first asks db.ConditionOf, which reads every page of a file of up to 4 MiB or of one that
// is marked as damaged. If the file is harmed, or the start fails on a disk that takes no write, the same appliance is built on
// a held, empty stand-in (stand_in.go). A larger file's damage shows when it is read, and the server then
// restarts into the same state. The stand-in lies in /dev/shm or the temporary directory where the disk takes none.
//
// A file whose pages are whole, and that only lacks acknowledged changes, gets no stand-in. It is served without taking
// orders until its owner accepts the loss.
//
// # A repair
//
// A repair builds a new file in a background goroutine, and only reads the damaged one, so a kill, a stop or a full disk changes
// nothing. A lossless result is swapped in at once, between two starts. Any other waits for the owner, who sees its losses beside
// those of the newest good backup. What the backup lacks is counted by its sequence number, which a manifest or the drive's
// note has, and otherwise by the clock. comanda repair has no [Desk], and reads the guards through [RepairCommand]. Both leave
// the report in a note beside the database, from which the console derives the steps that follow.
//
// # Edge cases
//
//   - A till without a settings file gets the page for a lost file too, but only the code from "comanda code" lets you in.
//   - A backup that is cut short or was not whole is marked in the list, and never proposed.
//   - If the file only lacks its newest changes, as after a power cut on a bad card, you can still read everything but sell
//     nothing. "Home" then leads to "Accept the loss and go on", which asks for your password. Follow the steps under
//     "Attention" afterwards, as after a restore.
//   - After beginning anew, new backups never push out those of the lost shop. If one of those is restored, today's users keep
//     working, and refunds that the
//     new shop sent or settled stay closed. If the new shop sent anything else, or its file is lost too, the tickets of that
//     time wait for an operator. If its file is lost or unreadable, the refunds of its orders wait too, and for at least 90
//     days so do those of orders without a time.
//   - With damaged settings at a terminal, or a typing error in comanda.toml, the start fails and names the newest good backup. With
//     your recovery key in the file KEY, age -d -i KEY BACKUP | tar xO secrets/original.toml prints the settings.
package recovery
