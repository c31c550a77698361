package wake

import (
	"context"
	"time"
)

// Job is one piece of background work. Do is required. It may be called early, so it checks by itself which work is due.
type Job struct {
	Do func(ctx context.Context, why Cause) Next

	After         time.Duration   // delay of the first run
	Own           time.Duration   // how soon the job runs after Runner.Changed; 0 means that this does not wake it
	Others        time.Duration   // the same for a commit of another process; without a listener the job polls at this pace
	Bell          <-chan struct{} // a signal runs the job at once
	Files         []string        // a change of one runs the job; where they can't be watched, it polls each second
	AtClockChecks bool            // it also runs at every glance at the clocks, so it must not read the database

	// Recover is told of a panic or a runtime.Goexit in Do, which starts again a second later. With nil a panic ends the
	// process.
	Recover func(error)
}

// AtOnce is the delay of a job that is not to wait.
const AtOnce = time.Nanosecond

// Cause is the set of reasons for a run.
type Cause uint32

// The causes.
const (
	Start  Cause = 1 << iota // the first run, or the first after a panic
	Due                      // the time of Next has come
	Own                      // see Job.Own
	Others                   // see Job.Others
	Rung                     // see Job.Bell
	File                     // see Job.Files
	Clock                    // the wall clock was set, or the machine has slept
	Look                     // a safety net
)

// Has reports whether any of some is among the causes.
func (c Cause) Has(some Cause) bool { return c&some != 0 }

// Next says when a job runs again, unless it is woken sooner.
type Next struct {
	in, rest       time.Duration
	due, poll, end bool
}

// Asleep says that nothing is due.
func Asleep() Next { return Next{} }

// In says that work is due after d; at once if d is 0 or less.
func In(d time.Duration) Next { return Next{in: d, due: true} }

// Poll is In for a run that is only a safety net, which Options.Idle stretches.
func Poll(d time.Duration) Next { return Next{in: d, due: true, poll: true} }

// Pause is In for a backoff: no commit ends it early.
func Pause(d time.Duration) Next { return In(d).NotBefore(d) }

// End ends the job.
func End() Next { return Next{end: true} }

// NotBefore makes the job rest for d. Only its bell and a change of the clocks end that sooner.
func (n Next) NotBefore(d time.Duration) Next {
	n.rest = d
	return n
}
