package wake

import "time"

// Uptime is the age of the Runner. It includes the machine's sleep where that can be told.
func (r *Runner) Uptime() time.Duration {
	age := time.Since(r.born)
	if boot, ms := r.opt.Boot(); boot != "" {
		return max(age, time.Duration(ms-r.bootMS)*time.Millisecond)
	}
	return age
}

// reading is one moment on the three clocks.
type reading struct {
	timers, wall time.Time
	up           time.Duration
}

func (r *Runner) readClocks() reading { return reading{time.Now(), r.opt.Now().Round(0), r.Uptime()} }

// leastJump is more than clocks drift apart between two glances.
const leastJump = 2 * time.Second

// jumped reports whether the wall clock or the uptime has left Go's timers behind, or the reverse.
func (now reading) jumped(before reading) bool {
	passed := now.timers.Sub(before.timers)
	return now.wall.Sub(before.wall.Add(passed)).Abs() >= leastJump || now.up-before.up-passed >= leastJump
}

// checkClocks compares the clocks, and wakes the jobs whose safety net is due. It is also called whenever a job's timer
// fires, so that beside a job with a short schedule it costs no wake-up of its own.
func (r *Runner) checkClocks() { r.glanceAt(false) }

func (r *Runner) glanceAt(hasJumped bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.clockTimer == nil {
		return
	}
	now, every := r.readClocks(), r.Stretch(ClockCheckEvery)
	jumped, due := hasJumped || now.jumped(r.clocks), now.timers.Sub(r.glanced) > every/2
	r.clocks = now
	if due {
		r.glanced = now.timers
		r.clockTimer.Reset(every)
	}
	for _, s := range r.sleepers {
		if jumped {
			s.raise(Clock)
		}
		if due && (s.AtClockChecks || s.unrunFor() >= r.Stretch(LookEvery)) {
			s.raise(Look)
		}
	}
}
