package relay

import (
	"context"
	"net/http"
	"time"

	"comanda/store"
)

// The longest time between two probes.
const (
	offlineProbing = time.Minute
	refusedProbing = 5 * time.Minute
)

// refusedPace is the pace of probes after a refusal. A wrong credential is tried rarely, since it may lock an account.
// Any other refusal may be one ticket's, or a receiver's that is off for a moment.
func (l *lane) refusedPace(status int) store.Pace {
	if status == http.StatusUnauthorized {
		return store.Pace{Least: store.LongestProbeWait, Most: store.LongestProbeWait}
	}
	return store.Pace{Least: max(time.Second, l.r.opt.RetryBase), Most: refusedProbing}
}

// contactOf is what a reply shows of its target. A 500 comes from a service itself, and not from its proxy. So at an
// application's service it takes five different tickets to show an outage, and one that fails alone spends its attempts.
func (l *lane) contactOf(j *job, past store.Past, reply store.Reply) store.Contact {
	unsent := reply.Evidence == store.NotSent
	return store.Contact{Missed: reply.Unreachable, NotYet: reply.Evidence == store.NotYet, Unsent: unsent,
		Again:  l.remote.Own && !j.claim.Probe && past.Unknown > 0 && reply.Unreachable && reply.Status == http.StatusInternalServerError,
		Risked: j.claim.Probe && past.Unknown == 0 && !unsent && !l.remote.repeatable()}
}

// noteContact records whether a request has reached the target. An interrupted one shows nothing.
func (l *lane) noteContact(tx *store.Tx, c store.Contact, interrupted bool) (store.Reach, error) {
	if interrupted {
		return store.Reach{}, nil
	}
	if c.Missed && store.Family(l.remote.Name) == store.LedgerRefund { // webhooks may have missed us too
		if err := shopOf(tx).ListsAreBehind(); err != nil {
			return store.Reach{}, err
		}
	}
	c.Pace = store.Pace{Least: l.r.opt.RetryBase, Most: min(l.r.opt.RetryMax, l.r.opt.DB.Jobs().Stretch(offlineProbing))}
	return tx.NoteContact(l.remote.Name, c)
}

// overslept is how much later than its timeout a request must end to show that the process did not run meanwhile.
const overslept = 500 * time.Millisecond

// timeRequest starts timing a request. interrupted reports whether this process was stopped, paused or asleep during it.
func (l *lane) timeRequest(ctx context.Context) (interrupted func() bool) {
	up := l.r.opt.DB.Jobs().Uptime
	began := up()
	return func() bool {
		return context.Cause(ctx) == errStopped || up()-began > l.remote.Timeout+overslept
	}
}

// charged reports whether a request that told nothing counts against its ticket: only if the target was reached since the
// ticket's last one. So an outage uses up no budget, however many processes and restarts share it.
func charged(p store.Past, r store.Reach) bool { return r.Missed == 0 || (!r.Offline && !p.Unreached) }

func (l *lane) logReach(r store.Reach, why string) {
	switch {
	case !r.Changed:
	case r.Offline:
		l.log.Warn("target is offline; tickets wait and nothing is charged", "why", l.veil(why))
	default:
		l.log.Info("target is back")
	}
}
