package relay

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/robfig/cron/v3"

	"comanda/schema/health"
)

// Problems has the loop and each lane that has not finished a pass within its limit, a recent restart of one of them
// after a panic, and the overdue calls of functions. It does not block.
func (l *Loop) Problems() (all health.List) {
	over := func(code health.Code, target string, since, limit time.Duration) {
		if since > limit {
			all = append(all, health.New(code, target, "For", since.Round(time.Second), "Limit", limit.Round(time.Second)))
		}
	}
	over(health.LoopStalled, "", l.pulse.since(), l.limit())
	for _, lane := range l.runner.lanes {
		over(health.LaneStalled, lane.remote.Name, lane.pulse.since(), lane.limit())
	}
	times, ago := l.restarts.recent(restartWarnsFor)
	if times > 0 {
		all = append(all, health.New(health.RelayPanicked, "", "Ago", ago.Round(time.Second), "N", times))
	}
	return append(all, l.runner.calls.troubles()...)
}

// restartWarnsFor is how long a restart after a panic stays a warning.
const restartWarnsFor = 10 * time.Minute

// limit is the longest healthy time between two rounds of the loop.
func (l *Loop) limit() time.Duration { return max(3*l.period, leastLimit) }

// leastLimit is the shortest limit of a loop or a lane.
const leastLimit = 30 * time.Second

// period is the longest time between two of the coming ticks of a schedule.
func period(schedule cron.Schedule) time.Duration {
	const ticks = 200 // enough for a night, or a weekend, in a schedule of office hours
	last := time.Now()
	var longest time.Duration
	for range ticks {
		next := schedule.Next(last)
		if next.IsZero() {
			break
		}
		longest = max(longest, next.Sub(last))
		last = next
	}
	return longest
}

// Unaddressed names the real targets that have pending tickets and no address in this process.
func (l *Loop) Unaddressed() []string {
	if targets := l.runner.elsewhere.Load(); targets != nil {
		return *targets
	}
	return nil
}

// pulse is the time of a loop's last good pass, on the monotonic clock.
type pulse struct {
	began  time.Time
	last   atomic.Int64 // time since began
	asleep atomic.Bool  // nothing is due, so the time does not count
}

func newPulse() pulse { return pulse{began: time.Now()} }

func (p *pulse) beat() { p.last.Store(int64(time.Since(p.began))) }

// rouse ends a sleep.
func (p *pulse) rouse() {
	if p.asleep.Load() {
		p.beat()
		p.asleep.Store(false)
	}
}

// since is the time since the last beat, or since newPulse; 0 during a sleep.
func (p *pulse) since() time.Duration {
	if p.asleep.Load() {
		return 0
	}
	return time.Since(p.began) - time.Duration(p.last.Load())
}

// restarts counts restarts after a panic.
type restarts struct {
	mu    sync.Mutex
	times int
	last  time.Time
}

func (f *restarts) note() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.times++
	f.last = time.Now()
}

// recent returns the count and the age of the last restart, or zeros if that is older than within.
func (f *restarts) recent(within time.Duration) (times int, ago time.Duration) {
	f.mu.Lock()
	defer f.mu.Unlock()
	ago = time.Since(f.last)
	if f.times == 0 || ago > within {
		return 0, 0
	}
	return f.times, ago
}
