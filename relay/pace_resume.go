package relay

import (
	"context"
	"fmt"
	"slices"
	"time"

	"comanda/store/db"
	"comanda/store/outbox"
)

// resumePace counts the requests of earlier processes as turns, before the lane takes its first. Otherwise each restart
// would bring a burst of its own.
func (l *lane) resumePace(ctx context.Context) error {
	if l.pace.isResumed() {
		return nil
	}
	var lag time.Duration // of a request behind its attempt's row
	if l.remote.mayPrefetch() {
		lag = longestQueued
	}
	var ages []time.Duration
	err := l.r.opt.DB.View(ctx, func(tx *outbox.Tx) (err error) {
		ages, err = tx.RecentRequests(l.remote.Name, l.pace.window+lag, l.pace.burst)
		return err
	})
	if db.IsDamage(err) { // a bad page must not stop the lane, and the rate is kept if every turn counts as just taken
		l.pace.resume(make([]time.Duration, l.pace.burst))
		return nil
	}
	if err != nil {
		return fmt.Errorf("read the target's recent requests: %w", err)
	}
	for i, age := range ages {
		ages[i] = max(0, age-lag)
	}
	l.pace.resume(ages)
	return nil
}

func (p *pacer) isResumed() bool { return p.burst == 0 || p.resumed.Load() }

// resume begins the window with turns of these ages, which come newest first.
func (p *pacer) resume(ages []time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.resumed.Load() { // a single pass may run beside the loop's
		return
	}
	now := time.Now()
	for _, age := range slices.Backward(ages) {
		p.turns = append(p.turns, now.Add(-age))
	}
	p.resumed.Store(true)
}
