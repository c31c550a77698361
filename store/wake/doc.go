// Package wake runs a process's background work. A Job says what wakes it and, after each run, when it is next due. In
// between it sleeps. The package knows no database: package db tells its Runner of commits.
//
//   - A commit wakes a job after the job's own delay, so one run serves a rush: TestCommitsAreGathered.
//   - A wake-up during a run is not lost: TestCommitDuringARun.
//   - A job that nothing wakes still runs once in LookEvery: TestSafetyLook.
//   - A wall clock that is set, or a machine that has slept, wakes every job within ClockCheckEvery: TestClocksWakeEveryJob.
//   - Options.Idle stretches the safety nets, and neither a due time nor a wake-up: TestIdleStretchesOnlySafetyNets.
package wake

import "time"

// The two safety nets.
const (
	// ClockCheckEvery is the longest time between two readings of the clocks. Go's timers stop while the machine sleeps, and
	// miss a step of the wall clock.
	ClockCheckEvery = 15 * time.Second
	// LookEvery is the longest sleep of a job, for changes that nothing has reported.
	LookEvery = 5 * time.Minute
)
