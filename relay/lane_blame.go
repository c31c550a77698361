package relay

import (
	"context"
	"net/http"
	"time"

	"comanda/store/outbox"
	"comanda/store/shop"
)

// The store says whose trouble a failed request is (store/outbox/blame). This file tells it of each request.

// scope is whose tickets the lane claims, and how they probe the target while it fails.
func (l *lane) scope() outbox.Scope {
	r := l.remote
	return outbox.RealTarget(r.Name, r.Address).Serving(r.Serves).Probing(outbox.Probing{
		RetryBase: r.RetryBase, RetryMax: r.RetryMax, Timeout: r.Timeout, KeyTTL: r.KeyTTL, OwnService: r.Own,
		ClearsDoubts: r.CanLookup || r.repeatable() || r.inCode() || r.isAtLeastOnce(),
		Stretch:      l.r.opt.DB.Jobs().Stretch(0),
	})
}

// tryOf describes a job's send that has got a reply.
func (l *lane) tryOf(j *job, past outbox.Past, reply outbox.Reply) outbox.Try {
	return outbox.Try{Scope: l.scope(), Ticket: j.ticket.ID, Probe: j.claim.Probe, Reply: reply, Past: past, Credential: j.credential}
}

// readOf is tryOf for a request that only reads.
func (l *lane) readOf(j *job, reply outbox.Reply) outbox.Try {
	try := l.tryOf(j, outbox.Past{}, reply)
	try.Read = true
	return try
}

// asReply is what a lookup shows of its target. A refused one pauses nothing, since a token may be allowed to write and not
// to read.
func asReply(f outbox.Finding) outbox.Reply {
	reply := outbox.Reply{Evidence: outbox.Unknown, Status: f.Status, RetryAfter: f.RetryAfter, Unreachable: f.Unreachable}
	if f.Status == http.StatusTooManyRequests || f.Status == http.StatusTooEarly {
		reply.Evidence = outbox.NotYet
	}
	return reply
}

// noteTry records a request for its target, and returns whose trouble it is. An interrupted one shows nothing.
func (l *lane) noteTry(tx *outbox.Tx, j *job, try outbox.Try, interrupted bool) (outbox.Blame, error) {
	if interrupted {
		return outbox.Blame{}, nil
	}
	j.tried = true
	if try.Reply.Unreachable && outbox.Family(l.remote.Name) == outbox.LedgerRefund { // webhooks may have missed us too
		if err := shop.In(tx).ListsAreBehind(); err != nil {
			return outbox.Blame{}, err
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
	listed := l.readOf(j, outbox.Reply{Evidence: outbox.Unknown})
	var blame outbox.Blame
	err := l.write(j, func(tx *outbox.Tx) (err error) {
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
	_ = l.r.opt.DB.UpdateOptimistic(context.Background(), nil, func(tx *outbox.Tx) error { return tx.ReturnProbe(l.remote.Name, j.claim) })
}

// backoffAfter is the wait of a ticket that has failed so often. While nothing shows that the trouble is its own, the wait
// grows with the target's misses.
func (l *lane) backoffAfter(ticketID, failures int64, blame outbox.Blame) time.Duration {
	if blame.Failing {
		return l.backoff(ticketID, failures)
	}
	return l.backoff(ticketID, max(failures, blame.Misses-1))
}

// logTarget logs a committed change of the target's state.
func (l *lane) logTarget(blame outbox.Blame, reply outbox.Reply) {
	if reply.Evidence == outbox.NotYet && reply.RetryAfter > 0 {
		l.log.Warn("target asked to be left alone", "for", reply.RetryAfter)
		return
	}
	if blame.After == blame.Before {
		return
	}
	switch blame.After {
	case outbox.TargetOffline:
		l.log.Warn("target is offline; tickets wait and nothing is charged", "why", l.veil(reply.Detail))
	case outbox.TargetPaused:
		l.log.Error("target is paused; its tickets wait until it lets us in", "why", l.veil(reply.Detail))
	case outbox.TargetHeld:
		l.log.Warn("target is busy; single tickets probe it", "why", l.veil(reply.Detail))
	default:
		l.log.Info("target is back")
	}
}
