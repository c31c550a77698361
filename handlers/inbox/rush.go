package inbox

import (
	"context"
	"sync"
	"time"

	"comanda/store/wake"
)

const (
	rushGap      = 5 * time.Millisecond  // webhooks that are answered closer together than this are a rush
	rushCalm     = 50 * time.Millisecond // a rush is over when it has paused this long
	mostRushWait = 2 * time.Second       // between two passes during a rush
	rushPass     = 512                   // orders that such a pass decides
)

// rush lets answers go before decisions while webhooks come back to back. Both need the one writer, and a vendor waits
// only seconds for its answer, whereas a delivery that is on disk can wait. The zero value is no rush.
type rush struct {
	mu    sync.Mutex
	last  time.Time // of the newest webhook
	until time.Time
}

// note counts a webhook that was committed just now.
func (r *rush) note() {
	r.mu.Lock()
	defer r.mu.Unlock()
	now := time.Now()
	if now.Sub(r.last) < rushGap {
		r.until = now.Add(rushCalm)
	}
	r.last = now
}

// prolong keeps a rush on for rushCalm. A pass spaces the answers out, which would otherwise look like the rush's end.
func (r *rush) prolong() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.until = time.Now().Add(rushCalm)
}

// left is how long the rush lasts unless more webhooks come; 0 or less without one.
func (r *rush) left() time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	return time.Until(r.until)
}

// wait returns when no rush is on, after mostRushWait, or when ctx ends.
func (r *rush) wait(ctx context.Context) {
	for deadline := time.Now().Add(mostRushWait); ; {
		left := min(r.left(), time.Until(deadline))
		if left <= 0 || wake.Sleep(ctx, left) != nil {
			return
		}
	}
}
