package planner

import (
	"context"
	"time"

	"comanda/relay/internal/background"
)

// longestPause is the longest pause after a pass while a lane has a backlog. New steps would only queue there, and a pass over many runs
// costs little more than one over a single run. So the planner leaves the lanes five times as long as it has taken, within
// bounds that keep the latency of other workflows low.
func longestPause(passTook time.Duration) time.Duration {
	return min(max(5*passTook, 25*time.Millisecond), 75*time.Millisecond)
}

// BacklogEnded says that a lane's claims no longer come back full.
func (p *Planner) BacklogEnded() { background.Ring(p.backlogEnded) }

func (p *Planner) pauseDuringBacklog(ctx context.Context, longest time.Duration) {
	timeout := time.After(longest)
	for p.relay.HasBacklog() {
		select {
		case <-p.backlogEnded:
		case <-timeout:
			return
		case <-ctx.Done():
			return
		}
	}
}
