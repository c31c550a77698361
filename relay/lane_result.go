package relay

import (
	"errors"
	"fmt"
	"time"

	"comanda/store"
)

// judgeAndRecord judges the reply to a send and records it. This is one transaction, since the verdict depends on whether
// the target is offline after this request. The attempt, the target and a success are always written; any other change
// of the ticket needs the claim to be still ours. interrupted means that the process was stopped or paused during the send.
func (l *lane) judgeAndRecord(j *job, past store.Past, attempt int64, reply store.Reply, interrupted bool) *end {
	toldNothing := reply.Evidence == store.Unknown || reply.Evidence == store.NotSent
	cutShort := interrupted && toldNothing
	contact := l.contactOf(j, past, reply)

	var reach store.Reach
	var v verdict
	var row store.Ended
	var e end
	err := l.writeEvidence(j, func(tx *store.Tx) (err error) {
		reach, err = l.noteContact(tx, contact, cutShort)
		if err != nil {
			return err
		}
		v = l.remote.judge(past, reply, l.backoffAfter(j, reply, reach), reach)
		if cutShort { // being stopped is not failing
			v.requeue = store.Requeue{}.For(store.NewWhy("the process was stopped before an answer came", store.CauseUnanswered, "kind", "stopped"))
		}
		row = store.Ended{ID: attempt, Outcome: string(v.outcome), Status: reply.Status, Receipt: reply.Receipt, Detail: v.detail, Cause: v.cause,
			Replayed: reply.Replayed, Final: v.final, MadeBefore: reply.MadeBefore}
		if err := tx.EndAttempt(row); err != nil {
			return err
		}
		if err := l.noteTarget(tx, j, v, reply); err != nil {
			return err
		}
		e, err = l.apply(tx, j, v, past, reach.Offline)
		if err != nil {
			return err
		}
		return applyNews(tx, j)
	})
	if err != nil {
		return e.with(l.saveReply(j, reply, row, err))
	}
	l.logReach(reach, reply.Detail)
	l.logTarget(v)
	return &e
}

// saveReply keeps what it can of a reply whose transaction has failed with err, and returns the error for the log. row is
// the end of the attempt, and is empty if the transaction did not get that far.
func (l *lane) saveReply(j *job, reply store.Reply, row store.Ended, err error) error {
	if errors.Is(err, errOutlived) {
		return fmt.Errorf("its send ended as %q, reference %q: %w", reply.Evidence, reply.Receipt, err)
	}
	if !store.IsRowFault(err) {
		return err
	}
	if row.ID == 0 {
		return err
	}
	// The fault may lie in another row. The reply alone spares the next try a send; without it the send counts as unknown.
	_ = l.writeEvidence(j, func(tx *store.Tx) error { return tx.EndAttempt(row) })
	return fmt.Errorf("its send ended as %q: %w", row.Outcome, err)
}

// backoffAfter is the wait after a reply. NotSent and NotYet are no failures of the ticket, so its count plays no part in
// theirs.
func (l *lane) backoffAfter(j *job, reply store.Reply, reach store.Reach) time.Duration {
	switch reply.Evidence {
	case store.NotSent:
		return l.backoff(reach.Missed)
	case store.NotYet:
		return l.backoff(0)
	}
	return l.backoff(max(j.ticket.Failures, reach.Missed-1))
}

// noteTarget records the verdict's consequences for the target.
func (l *lane) noteTarget(tx *store.Tx, j *job, v verdict, reply store.Reply) error {
	name := l.remote.Name
	if v.pauses {
		return tx.PauseByAnswerFor(name, v.reason(), l.remote.Credential, l.refusedPace(reply.Status))
	}
	if v.hold > 0 {
		if err := tx.HoldTarget(name, v.hold.Milliseconds()); err != nil {
			return err
		}
	}
	if v.proves {
		if err := tx.ProveAddress(name, l.remote.Address); err != nil {
			return err
		}
	}
	if j.claim.Probe && !reply.Unreachable {
		return tx.Answered(name, v.proves)
	}
	return nil
}

// apply records the verdict's consequence for the ticket.
func (l *lane) apply(tx *store.Tx, j *job, v verdict, past store.Past, offline bool) (end, error) {
	switch v.do {
	case doMarkDone:
		if past.Unknown > 0 {
			return closeAndMarkDoneIn(tx, j)
		}
		return markDoneIn(tx, j)
	case doAwait:
		return l.awaitIn(tx, j, past, v.reason())
	case doPark:
		return parkIn(tx, j, v.reason())
	case doFail:
		return parkFailedIn(tx, j, v.reason())
	case doBury:
		return l.buryIn(tx, j, past, v.reason())
	}
	if offline {
		return requeueIn(tx, j, outcomeOffline, v.requeue)
	}
	return requeueIn(tx, j, outcomeRetried, v.requeue)
}

// applyNews applies a gateway's webhooks that came before the answer which named their refund.
func applyNews(tx *store.Tx, j *job) error {
	if !store.IsRefund(j.ticket.EffectType) {
		return nil
	}
	return shopOf(tx).ApplyNews(j.ticket.ID)
}

// logTarget logs a committed change of the target's state.
func (l *lane) logTarget(v verdict) {
	if v.pauses {
		l.log.Error("target is paused; its tickets wait until it lets us in", "why", l.veil(v.detail))
	}
	if v.hold > 0 {
		l.log.Warn("target asked to be left alone", "for", v.hold)
	}
}
