package relay

import (
	"context"
	"time"

	"comanda/store/outbox"
)

// lookupResult is a lookup that has ended.
type lookupResult struct {
	outbox.Finding
	arrived     arrival
	interrupted bool          // the process was stopped or paused during it
	graceLeft   time.Duration // how much of Remote.LookupGrace was left; while any is, "absent" proves nothing

	hasNoControl bool // it is Unclear only because there is no finished ticket to test it with
}

// lookup asks the target once what has become of a key. It writes nothing.
func (l *lane) lookup(ctx context.Context, o outbox.Outgoing) lookupResult {
	began := time.Now()
	askedAt := l.uptime()
	interrupted := l.timeRequest(ctx)
	ctx, cancel := context.WithTimeout(ctx, l.remote.Timeout)
	defer cancel()
	f := l.remote.Client.Lookup(ctx, o)
	f = f.Hiding(o.Hide)
	l.r.opt.Observe.Sent(l.remote.Name, "lookup", string(f.Lookup), time.Since(began))
	return lookupResult{Finding: f, arrived: l.arrivedNow(askedAt), interrupted: f.Lookup == outbox.CouldNotAsk && interrupted()}
}
