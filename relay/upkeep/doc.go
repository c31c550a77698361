// Package upkeep keeps a running appliance healthy. It claims and settles no tickets.
//
//   - Watchdog notices a stuck writer, loop or disk, and stops feeding the service manager: TestWedgedWriterIsSeenAndStarves.
//   - Alerts notifies a person once for each cause, even when the file can't be read: TestAlertsWithoutTheFile.
//   - Care runs the nightly tasks, once a night across all processes: TestTaskRunsOnceOverProcesses.
//   - BootReport verifies the file after a crash and reports the result: TestBootReport.
//
// Its other jobs make the plain backups (backups.go), search for tickets that no claim finds and park impossible ones
// (rail.go), keep the order index (index.go), and add the tickets of a box's reports (forward.go).
package upkeep
