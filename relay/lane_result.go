package relay

import (
	"errors"
	"fmt"
	"time"

	"comanda/store"
)

// settle records the reply to a send. The attempt, the target and a success are always written; any other change of the
// ticket needs the claim to be still ours. interrupted means that the process was stopped or paused during the send.
func (l *lane) settle(j *job, past store.Past, attempt int64, reply store.Reply, interrupted bool) (e end, err error) {
	interrupted = interrupted && (reply.Evidence == store.Unknown || reply.Evidence == store.NotSent)
	contact := l.contactOf(j, past, reply)
	var v verdict
	var ended store.Ended
	var reach store.Reach
	err = l.writeEvidence(j, func(tx *store.Tx) (err error) {
		if reach, err = l.noteContact(tx, contact, interrupted); err != nil {
			return err
		}
		v = l.remote.judge(past, reply, l.wait(j, reply, reach), reach)
		if interrupted { // being stopped is not failing
			v.requeue = store.Requeue{Detail: "the process was stopped before an answer came"}
		}
		ended = store.Ended{ID: attempt, Outcome: string(v.outcome), Status: reply.Status, Receipt: reply.Receipt, Detail: v.detail, Replayed: reply.Replayed, Final: v.final, MadeBefore: reply.MadeBefore}
		if err = tx.EndAttempt(ended); err != nil {
			return err
		}
		if err = l.noteTarget(tx, j, v, reply); err != nil {
			return err
		}
		if e, err = l.apply(tx, j, v, past, reach.Offline); err != nil {
			return err
		}
		return applyNews(tx, j)
	})
	if err == nil {
		l.logReach(reach, reply.Detail)
		l.logTarget(v)
	}
	if errors.Is(err, errOutlived) {
		return e, fmt.Errorf("its send ended as %q, reference %q: %w", reply.Evidence, reply.Receipt, err)
	}
	if store.IsRowFault(err) && ended.ID != 0 { // the reply alone may still be written, and spares the next try a send
		_ = l.writeEvidence(j, func(tx *store.Tx) error { return tx.EndAttempt(ended) })
		err = fmt.Errorf("its send ended as %q: %w", ended.Outcome, err)
	}
	return e, err
}

// applyNews applies a gateway's webhooks that came before the answer which named their refund.
func applyNews(tx *store.Tx, j *job) error {
	if !store.IsRefund(j.ticket.EffectType) {
		return nil
	}
	return shopOf(tx).ApplyNews(j.ticket.ID)
}

// settleUnprepared records that the target did not answer a read that a send needs. Nothing was sent. It counts against
// the ticket only if it may be charged, and other requests get through.
func (l *lane) settleUnprepared(j *job, reply store.Reply, interrupted, mayCharge bool) (e end, err error) {
	var reach store.Reach
	err = l.write(j, func(tx *store.Tx) (err error) {
		if reach, err = l.noteContact(tx, l.contactOf(j, store.Past{}, reply), interrupted); err != nil {
			return err
		}
		v := l.remote.judge(store.Past{}, reply, l.r.opt.Backoff(max(j.ticket.Failures, reach.Missed)), reach)
		if (mayCharge && reach.Missed == 1) || (v.pause != "" && !j.claim.Probe) {
			v.requeue.Failures = 1
		}
		if j.ticket.Failures+v.requeue.Failures >= int64(l.r.opt.RetryBudget) {
			v.do = doPark
		}
		if err = l.noteTarget(tx, j, v, reply); err == nil {
			e, err = l.apply(tx, j, v, store.Past{}, reach.Offline)
		}
		return err
	})
	l.logReach(reach, reply.Detail)
	return e, err
}

// logTarget logs a committed change of the target's state.
func (l *lane) logTarget(v verdict) {
	if v.pause != "" {
		l.log.Error("target is paused; its tickets wait until it lets us in", "why", l.veil(v.pause))
	}
	if v.hold > 0 {
		l.log.Warn("target asked to be left alone", "for", v.hold)
	}
}

// wait is the backoff after a reply. NotSent and NotYet are no failures of the ticket, so its count plays no part in
// theirs.
func (l *lane) wait(j *job, reply store.Reply, reach store.Reach) time.Duration {
	switch reply.Evidence {
	case store.NotSent:
		return l.r.opt.Backoff(reach.Missed)
	case store.NotYet:
		return l.r.opt.Backoff(0)
	}
	return l.r.opt.Backoff(max(j.ticket.Failures, reach.Missed-1))
}

// noteTarget records the verdict's consequences for the target.
func (l *lane) noteTarget(tx *store.Tx, j *job, v verdict, reply store.Reply) (err error) {
	name := l.remote.Name
	if v.pause != "" {
		return tx.PauseByAnswer(name, v.pause, l.remote.Credential, l.refusedPace(reply.Status))
	}
	if v.hold > 0 {
		err = tx.HoldTarget(name, v.hold.Milliseconds())
	}
	if err == nil && v.proves {
		err = tx.ProveAddress(name, l.remote.Address)
	}
	if err == nil && j.claim.Probe && !reply.Unreachable {
		err = tx.Answered(name, v.proves)
	}
	return err
}

// apply settles the ticket. A success is a fact and needs no claim token; every other outcome is fenced by it.
func (l *lane) apply(tx *store.Tx, j *job, v verdict, past store.Past, offline bool) (end, error) {
	id, token := j.ticket.ID, j.claim.Token
	switch v.do {
	case doRemember:
		if past.Unknown > 0 {
			return l.closeAndRemember(tx, j)
		}
		return l.rememberIn(tx, j)
	case doAwait:
		return l.await(tx, j, past, v.detail)
	case doPark:
		return parkIn(tx, j, v.detail)
	case doFail:
		return failIn(tx, j, v.detail)
	case doBury:
		bury := tx.Bury
		if l.r.opt.Compensate {
			bury = shopOf(tx).BuryLine
		}
		if j.ticket.EffectType == store.TicketInventoryRelease { // a compensation is never compensated
			bury = tx.Park
		}
		ok, err := bury(token, id, v.detail)
		if ok && err == nil && past.Unknown > 0 { // only a function's refusal stands after unknown sends
			err = tx.CloseUnknown(id)
		}
		return end{orLost(ok, buried(j)), v.detail}, err
	}
	if offline {
		return requeueIn(tx, j, offlineOutcome, v.requeue)
	}
	return requeueIn(tx, j, retried, v.requeue)
}

func requeueIn(tx *store.Tx, j *job, outcome string, r store.Requeue) (end, error) {
	ok, err := tx.Requeue(j.claim.Token, j.ticket.ID, r)
	return end{orLost(ok, outcome), r.Detail}, err
}

func parkIn(tx *store.Tx, j *job, why string) (end, error) {
	ok, err := tx.Park(j.claim.Token, j.ticket.ID, why)
	return end{orLost(ok, review), why}, err
}

func failIn(tx *store.Tx, j *job, why string) (end, error) {
	ok, err := tx.ParkFailed(j.claim.Token, j.ticket.ID, why)
	return end{orLost(ok, review), why}, err
}

// pendingOutcome is the outcome of a try after which the effect is pending at the target.
const pendingOutcome = "pending"

// slowestFollowUp is the longest time between two lookups of a pending effect.
const slowestFollowUp = time.Hour

// await has a ticket whose effect is pending at the target wait for its next lookup, or for the end of PendingFor. After
// that a person is asked. answer is the target's last word, or "".
func (l *lane) await(tx *store.Tx, j *job, past store.Past, answer string) (end, error) {
	if err := tx.Accepted(j.ticket.ID); err != nil {
		return end{}, err
	}
	if answer != "" {
		answer = "; last: " + answer
	}
	wait := l.remote.PendingFor.Milliseconds() - past.AcceptedMS
	if wait <= 0 {
		return parkIn(tx, j, fmt.Sprintf("still pending at the target after %s: ask it how this has ended, and resolve it%s", l.remote.PendingFor, answer))
	}
	if l.remote.CanLookup || l.remote.CanFollow {
		pace := store.Pace{Least: l.r.opt.RetryBase, Most: min(l.r.opt.RetryMax, slowestFollowUp)}
		wait = min(wait, pace.After(past.AcceptedMS).Milliseconds())
	}
	return requeueIn(tx, j, pendingOutcome, store.Requeue{WaitMS: max(1, wait), Detail: "accepted there, and not finished" + answer})
}

func buried(j *job) string {
	if j.ticket.EffectType == store.TicketInventoryRelease {
		return review
	}
	return dead
}

// closeAndRemember is rememberIn for a ticket with unknown sends, which the success has cleared up.
func (l *lane) closeAndRemember(tx *store.Tx, j *job) (end, error) {
	if err := tx.CloseUnknown(j.ticket.ID); err != nil {
		return end{}, err
	}
	return l.rememberIn(tx, j)
}

// rememberIn writes the ledger row of an effect that happened at the target, and makes its ticket done.
func (l *lane) rememberIn(tx *store.Tx, j *job) (end, error) {
	settled, err := tx.Remember(j.ticket.ID, j.effect.Kind().LedgerType, "remote")
	return end{string(settled), ""}, err
}
