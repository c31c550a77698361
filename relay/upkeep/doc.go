// Package upkeep keeps a running appliance healthy. It claims and settles no tickets.
//
//   - Watchdog notices a stuck writer, loop or disk, and stops feeding the service manager: TestWedgedWriterIsSeenAndStarves.
//   - Alerts notifies a person once for each cause, even when the file can't be read: TestAlertsWithoutTheFile.
//   - A further effect or workflow with the same cause gets an onset of its own: TestEachEffectHasItsOnset.
//   - Care runs the nightly tasks, once a night across all processes: TestTaskRunsOnceOverProcesses.
//   - BootReport verifies the file after a crash and reports the result: TestBootReport.
//
// Its other jobs make the plain backups (backups.go), search for tickets that no claim finds and park impossible ones
// (outbox_check.go), keep the order index (index.go), and add the tickets of a box's reports (forward.go).
//
// # Times
//
// An idle server looks at its clock, its disk and its relay every 15 s. A relay counts as stalled after three periods of
// --schedule, and 30 s at least. systemd's watchdog is fed unless something is stuck that a restart could mend. A part of the
// relay that panics is restarted and reported.
//
// An alert is repeated after 1, 2, 4, 8 and 16 hours, and then once a day. One that can't be sent is tried again at least every
// 10 minutes. If the clock changes across a restart, an alert about a target may come early or late. A schedule that names
// hours skips the repeated hour when summer time ends. An effect with Carry may be retried one --schedule period late, and on
// FUSE another process's new order may wait as long.
package upkeep
