// Package printing sends a till's papers to its receipt printer, and opens the cash drawer that is plugged into it.
//
// It is at-most-once on purpose, and so uses no ticket of the outbox. A lost receipt costs a copy, but a drawer that opens
// late, or twice, may open with nobody in front of it. A job lives in memory, is tried once, and expires within seconds.
//
// Invariants, and the tests that hold them:
//
//   - only the request that made a commit opens the drawer: TestDrawerOpensOnceForAnAct in package server, and
//     TestKillsNeverOpenTheDrawerTwice in package e2e
//   - a printer that is stopped, or does not read, gets no job that it could carry out later: TestStoppedPrinterGetsNothing,
//     TestPrinterThatNeverReads
//   - a job that has waited is dropped: TestJobsExpire
//   - what the kernel still holds of a failed job is discarded: TestAbortResetsTheConnection
//   - only the first print of a fresh entry lacks the mark of a copy: TestOnlyTheFirstPrintIsNoCopy
//   - no file but a device of Linux's driver usblp is opened: TestOnlyAPrinterIsOpened
//
// # A job
//
// Each till has a bounded queue in memory, and tills that share a printer take turns. A job asks for the status, kicks the
// drawer, and prints, in that order. The kick expires 5 s after the request arrived, and the paper after 10 s. Each step needs
// proof that the printer took it: the response to a status query, or from a silent printer the close that follows our
// half-close. Otherwise the connection is reset, so that the kernel delivers nothing later. A printer that answers GS r must
// also confirm the end of the paper (markers.go).
package printing
