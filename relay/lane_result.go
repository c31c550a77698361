package relay

import (
	"errors"
	"fmt"

	"comanda/store"
)

// judgeAndRecord judges the reply to a send and records it. This is one transaction, since the verdict depends on whether
// the trouble is the target's. The attempt, the target and a success are always written; any other change
// of the ticket needs the claim to be still ours. interrupted means that the process was stopped or paused during the send.
func (l *lane) judgeAndRecord(j *job, past store.Past, attempt int64, reply store.Reply, interrupted bool) *end {
	toldNothing := reply.Evidence == store.Unknown || reply.Evidence == store.NotSent
	cutShort := interrupted && toldNothing
	if !l.remote.inCode() {
		reply = inLightOf(past, reply)
	}

	var blame store.Blame
	var v verdict
	var row store.Ended
	var e end
	err := l.writeEvidence(j, func(tx *store.Tx) (err error) {
		blame, err = l.noteTry(tx, j, l.tryOf(j, past, reply), cutShort)
		if err != nil {
			return err
		}
		v = l.remote.judge(j.ticket, past, reply, l.backoffAfter(j.ticket.Failures, blame), blame)
		if cutShort { // being stopped is not failing
			v.requeue = store.Requeue{}.For(store.NewWhy("the process was stopped before an answer came", store.CauseUnanswered, "kind", "stopped"))
		}
		row = store.Ended{ID: attempt, Outcome: string(v.outcome), Status: reply.Status, Receipt: reply.Receipt, Detail: v.detail, Cause: v.cause,
			Replayed: reply.Replayed, Final: v.final, MadeBefore: reply.MadeBefore}
		if err := tx.EndAttempt(row); err != nil {
			return err
		}
		if v.proves {
			if err := tx.ProveAddress(l.remote.Name, l.remote.Address); err != nil {
				return err
			}
		}
		e, err = l.apply(tx, j, v, past, blame)
		if err != nil {
			return err
		}
		return applyNews(tx, j)
	})
	if err != nil {
		return e.with(l.saveReply(j, reply, row, err))
	}
	l.logTarget(blame, reply)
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

// apply records the verdict's consequence for the ticket.
func (l *lane) apply(tx *store.Tx, j *job, v verdict, past store.Past, blame store.Blame) (end, error) {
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
	if blame.Offline && !blame.Charge {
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
