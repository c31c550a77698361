// Package recovery is the way back after a loss: it notices a lost database, finds and opens backups, and keeps a restore's
// state while the server starts anew. The console has its pages, and package app runs its steps with the database closed.
//
// Invariants, and the tests in package app that hold them:
//
//   - a restored file is held until the start that follows the owner's confirmation: TestKillAtEachStepOfARestore
//   - a backup that is only looked at replaces nothing and sends nothing: TestOnlyLook
//   - beside the traces of a shop that mattered, no new database is made unasked: TestLostFileIsNoticed
//   - only a backup that the owner was shown is restored: TestTwoOwnersRestore
package recovery
