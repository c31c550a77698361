// Package printing sends a till's papers to its receipt printer, and opens the cash drawer that is plugged into it.
//
// It is at-most-once on purpose, and so uses no ticket of the outbox. A lost receipt costs a copy, but a drawer that opens
// late, or twice, may open with nobody in front of it. A job lives in memory, is tried once, and expires within seconds.
//
// Invariants, and the tests that hold them:
//
//   - only the request that made a commit opens the drawer: TestDrawerOpensOnceForAnAct in package handlers, and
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
//
// # Limits
//
// A printer that answers no status query may be out of paper unnoticed, and then keeps a job, its kick included, until it is
// refilled. Any printer can do so with a job that arrives in the moment in which its paper ends.
//
// # For administrators
//
//   - Two USB printers may swap their numbers at a restart.
//     A print queue of CUPS for the same printer can take the device away.
//   - Of several servers, the one that books a sale prints it, so each must reach the printer.
//   - A client of the API adds ?paper=1&drawer=1 to the first attempt of an act at the till, and reads GET
//     /api/till/print-jobs/NUMBER. A request without them prints nothing.
//   - A character that printers lack, such as an emoji, is printed as a question mark. Only the first print of a receipt,
//     within 15 minutes of the sale, is the original. Every other says "Printed again".
//   - A cashier may open the drawer once for each count. If she then goes on selling, or an hour passes before the count, the
//     next count puts it into the cashiers' report as an opening without a sale. So does any count in a foreign currency in
//     which the shift has sold nothing.
package printing
