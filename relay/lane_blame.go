package relay

import (
	"context"
	"net/http"
	"time"

	"comanda/store"
)

// The store says whose trouble a failed request is (store/internal/outbox/blame). This file tells it of each request.

// scope is whose tickets the lane claims, and how they probe the target while it fails.
func (l *lane) scope() store.Scope {
	r := l.remote
	return store.RealTarget(r.Name, r.Address).Serving(r.Serves).Probing(store.Probing{
		RetryBase: r.RetryBase, RetryMax: r.RetryMax, Timeout: r.Timeout, KeyTTL: r.KeyTTL, OwnService: r.Own,
		ClearsDoubts: r.CanLookup || r.repeatable() || r.inCode() || r.isAtLeastOnce(),
		Stretch:      l.r.opt.DB.Jobs().Stretch(0),
	})
}

// tryOf describes a job's send that has got a reply.
func (l *lane) tryOf(j *job, past store.Past, reply store.Reply) store.Try {
	return store.Try{Scope: l.scope(), Ticket: j.ticket.ID, Probe: j.claim.Probe, Reply: reply, Past: past, Credential: j.credential}
}

// readOf is tryOf for a request that only reads.
func (l *lane) readOf(j *job, reply store.Reply) store.Try {
	try := l.tryOf(j, store.Past{}, reply)
	try.Read = true
	return try
}

// asReply is what a lookup shows of its target. A refused one pauses nothing, since a token may be allowed to write and not
// to read.
func asReply(f store.Finding) store.Reply {
	reply := store.Reply{Evidence: store.Unknown, Status: f.Status, RetryAfter: f.RetryAfter, Unreachable: f.Unreachable}
	if f.Status == http.StatusTooManyRequests || f.Status == http.StatusTooEarly {
		reply.Evidence = store.NotYet
	}
	return reply
}

// noteTry records a request for its target, and returns whose trouble it is. An interrupted one shows nothing.
func (l *lane) noteTry(tx *store.Tx, j *job, try store.Try, interrupted bool) (store.Blame, error) {
	if interrupted {
		return store.Blame{}, nil
	}
	j.tried = true
	if try.Reply.Unreachable && store.Family(l.remote.Name) == store.LedgerRefund { // webhooks may have missed us too
		if err := shopOf(tx).ListsAreBehind(); err != nil {
			return store.Blame{}, err
		}
	}
	return tx.NoteTry(try)
}

// noteListed ends an outage for a probe that has read the list and makes no further request. Before a send the list
// shows nothing: a target that lists refunds and takes none must still go offline.
func (l *lane) noteListed(j *job) {
	if !j.reads.listed || !j.claim.Probe {
		return
	}
	listed := l.readOf(j, store.Reply{Evidence: store.Unknown})
	var blame store.Blame
	err := l.write(j, func(tx *store.Tx) (err error) {
		blame, err = l.noteTry(tx, j, listed, false)
		return err
	})
	if err != nil {
		return // the next probe does it
	}
	l.logTarget(blame, listed.Reply)
}

// returnUnusedProbe lets another ticket try the target at once, if this one has ended without a request.
func (l *lane) returnUnusedProbe(j *job) {
	if !j.claim.Probe || j.tried {
		return
	}
	if l.beginsWithClaim() { // it has read nothing at the target either, so it has not used its turn of the rate
		l.pace.giveBack(1, time.Now())
	}
	// If this fails, the next probe only comes at its time.
	_ = l.r.opt.DB.UpdateDraft(context.Background(), nil, func(tx *store.Tx) error { return tx.ReturnProbe(l.remote.Name, j.claim) })
}

// backoffAfter is the wait of a ticket that has failed so often. While nothing shows that the trouble is its own, the wait
// grows with the target's misses.
func (l *lane) backoffAfter(ticketID, failures int64, blame store.Blame) time.Duration {
	if blame.Failing {
		return l.backoff(ticketID, failures)
	}
	return l.backoff(ticketID, max(failures, blame.Misses-1))
}

// logTarget logs a committed change of the target's state.
func (l *lane) logTarget(blame store.Blame, reply store.Reply) {
	if reply.Evidence == store.NotYet && reply.RetryAfter > 0 {
		l.log.Warn("target asked to be left alone", "for", reply.RetryAfter)
		return
	}
	if blame.After == blame.Before {
		return
	}
	switch blame.After {
	case store.TargetOffline:
		l.log.Warn("target is offline; tickets wait and nothing is charged", "why", l.veil(reply.Detail))
	case store.TargetPaused:
		l.log.Error("target is paused; its tickets wait until it lets us in", "why", l.veil(reply.Detail))
	case store.TargetHeld:
		l.log.Warn("target is busy; single tickets probe it", "why", l.veil(reply.Detail))
	default:
		l.log.Info("target is back")
	}
}
