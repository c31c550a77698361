package relay

import (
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
	return store.Pace{Least: max(time.Second, l.remote.RetryBase), Most: refusedProbing}
}

// contactOf is what a reply shows of its target.
func (l *lane) contactOf(j *job, past store.Past, reply store.Reply) store.Contact {
	unsent := reply.Evidence == store.NotSent
	// A 500 comes from a service itself, and not from its proxy. So at an application's service it takes five different
	// tickets to show an outage, and one that fails alone spends its attempts.
	ownServiceCrashed := l.remote.Own && reply.Unreachable && reply.Status == http.StatusInternalServerError
	ordinaryRepeat := past.Unknown > 0 && !j.claim.Probe
	// A probe that leaves may put a ticket in doubt that was not before.
	freshProbe := j.claim.Probe && past.Unknown == 0
	return store.Contact{
		Missed: reply.Unreachable,
		NotYet: reply.Evidence == store.NotYet,
		Unsent: unsent,
		Again:  ownServiceCrashed && ordinaryRepeat,
		Risked: freshProbe && !unsent && !l.remote.repeatable(),
	}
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
	c.Pace = store.Pace{Least: l.remote.RetryBase, Most: min(l.remote.RetryMax, l.r.opt.DB.Jobs().Stretch(offlineProbing))}
	return tx.NoteContact(l.remote.Name, c)
}

// noteListed ends an outage for a probe that has read the list and makes no further request. Before a send the list
// shows nothing: a target that lists refunds and takes none must still go offline.
func (l *lane) noteListed(j *job) {
	if !j.reads.listed || !j.claim.Probe {
		return
	}
	var reach store.Reach
	err := l.write(j, func(tx *store.Tx) (err error) {
		reach, err = l.noteContact(tx, store.Contact{}, false)
		return err
	})
	if err != nil {
		return // the next probe does it
	}
	l.logReach(reach, "")
}

// charged reports whether a request that told nothing counts against its ticket: only if the target was reached since the
// ticket's last one. So an outage uses up no budget, however many processes and restarts share it.
func charged(p store.Past, r store.Reach) bool {
	answered := r.Missed == 0
	reachedSinceLast := !r.Offline && !p.Unreached
	return answered || reachedSinceLast
}

func (l *lane) logReach(r store.Reach, why string) {
	if !r.Changed {
		return
	}
	if r.Offline {
		l.log.Warn("target is offline; tickets wait and nothing is charged", "why", l.veil(why))
		return
	}
	l.log.Info("target is back")
}
