package rules

import (
	"net/http"
	"time"

	"comanda/store/outbox"
)

// A lone ticket's timeouts look like an outage, whose probes cost no retry budget. But a slow service may carry out each of
// them, so that ticket's own wait doubles.

const (
	longestSlowWait = time.Hour
	// lastRepeatsFor is the end of the time in which a key is trusted. Then its ticket has no such wait, since it would go to
	// review even if the service had recovered.
	lastRepeatsFor = 3 * time.Minute

	statusOriginTimeout = 524 // Cloudflare's 504
)

// IsTooSlow reports whether a send has left, and its timeout or a proxy's has run out. A centre takes any number of repeats.
func (r Remote) IsTooSlow(reply outbox.Reply, isPastDeadline bool) bool {
	timedOut := isPastDeadline || reply.Status == http.StatusGatewayTimeout || reply.Status == statusOriginTimeout
	return timedOut && reply.Evidence == outbox.Unknown && reply.Unreachable && !r.Repeatable()
}

// SlowWait is the least wait after such a send, unless that counts as a failure. p has the sends before it.
func (r Remote) SlowWait(p outbox.Past) time.Duration {
	longest := min(r.RetryMax, longestSlowWait)
	if r.KeyTTL > 0 {
		trustedFor := r.KeyTTL/2 - time.Duration(p.FirstMS)*time.Millisecond - r.Timeout
		longest = min(longest, max(0, trustedFor-lastRepeatsFor))
	}
	wait := min(r.RetryBase, longest)
	for range p.SlowSends {
		wait = min(2*wait, longest)
	}
	return wait
}
