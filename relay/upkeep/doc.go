// Package upkeep keeps a running appliance healthy. It claims and settles no tickets.
//
//   - Watchdog notices a stuck writer, loop or disk, and stops feeding the service manager: TestWedgedWriterIsSeenAndStarves.
//   - Alerts notifies a person once for each cause, even when the file can't be read: TestAlertsWithoutTheFile.
//   - Care runs the nightly tasks, once a night across all processes: TestTaskRunsOnceOverProcesses.
//   - BootReport verifies the file after a crash and reports the result: TestBootReport.
package upkeep
