package relay

import (
	"cmp"
	"fmt"
	"time"

	"comanda/store/outbox"
)

// verdict is the consequence of a reply for the attempt and the ticket.
type verdict struct {
	outcome outbox.Evidence // of the attempt
	final   bool            // the key is spent
	do      verdictKind
	requeue outbox.Requeue
	proves  bool // the address has taken an effect
	detail  string
	cause   outbox.Cause // of detail

	endsDoubt bool // of doBury: no earlier send has taken effect either
}

func (v verdict) reason() outbox.Reason { return outbox.Reason{Detail: v.detail, Cause: v.cause} }

type verdictKind string

const (
	doMarkDone verdictKind = "mark done"
	doAwait    verdictKind = "await"
	doRequeue  verdictKind = "requeue"
	doPark     verdictKind = "park"
	doFail     verdictKind = "fail" // park, and it is known not to have happened
	doBury     verdictKind = "bury"
)

// judge derives the verdict from a reply, the ticket's earlier sends, and whose trouble it is; wait is the backoff.
func (r Remote) judge(t outbox.Ticket, p outbox.Past, reply outbox.Reply, wait time.Duration, blame outbox.Blame) verdict {
	answer := reply.Why()
	v := verdict{outcome: reply.Evidence, final: reply.Final, do: doRequeue, detail: answer.Detail, cause: answer.Cause, requeue: outbox.Requeue{}.For(answer)}
	switch reply.Evidence {
	case outbox.Happened:
		v.do = doMarkDone
		v.proves = true
	case outbox.Accepted:
		v.do = doAwait
		v.proves = true
	case outbox.Rejected:
		return r.rejected(v, t, p, reply)
	case outbox.Failed:
		v.do = doFail
		failed := hasFailed(answer)
		v.detail, v.cause = failed.Detail, failed.Cause
	case outbox.Doubtful:
		return v.parked(unclear(answer))
	case outbox.NotSent, outbox.NotYet:
		return r.notTaken(v.again(reply, wait, blame), t, p)
	case outbox.Denied, outbox.NoPlace:
		return r.turnedAway(v, reply, blame)
	default:
		if r.policy(p) == repeatAlways {
			return r.withinBudget(v.again(reply, wait, blame), t, p)
		}
		if r.isRejectedAgain(p, reply) {
			return v.parked(r.rejectedInDoubt(p, answer))
		}
		return r.unknown(v, t, reply, wait, blame)
	}
	return v
}

// again gives a ticket that is to be tried again its wait and its charge. If the trouble is its target's it gets neither,
// since probes have their own pace.
func (v verdict) again(reply outbox.Reply, wait time.Duration, blame outbox.Blame) verdict {
	if reply.Later > 0 {
		v.requeue.WaitMS = max(1, reply.Later.Milliseconds())
		return v
	}
	if blame.WaitsForProbe() {
		return v
	}
	if reply.Evidence == outbox.NotYet { // all tickets wait for its Retry-After, and the others are to go first then
		wait += reply.RetryAfter
	} else {
		wait = cmp.Or(reply.RetryAfter, wait)
	}
	v.requeue.WaitMS = max(1, wait.Milliseconds())
	if blame.Charge {
		v.requeue.Failures = 1
	}
	return v
}

// notTaken completes the verdict for a reply by which nothing has happened. If an earlier send is in doubt, plan minds the
// budget.
func (r Remote) notTaken(v verdict, t outbox.Ticket, p outbox.Past) verdict {
	wasRolledBack := r.inCode() && p.Unknown == 0
	if r.policy(p) == repeatAlways || wasRolledBack {
		return r.withinBudget(v, t, p)
	}
	failures := t.Failures + v.requeue.Failures
	budgetSpent := v.requeue.Failures > 0 && failures >= int64(r.RetryBudget)
	if !budgetSpent || p.Unknown > 0 {
		return v
	}
	why := fmt.Sprintf("the target takes other tickets, and has not taken this one in %d tries: ", failures)
	return v.parked(followedBy(outbox.NewReason(why, outbox.CauseRefusedAlone, "kind", "budget", "times", fmt.Sprint(failures)), v.reason()))
}

// withinBudget sends a ticket that has no doubt to mind to review with the failure that spends its retry budget.
func (r Remote) withinBudget(v verdict, t outbox.Ticket, p outbox.Past) verdict {
	tries := r.failedTries(t, p) + v.requeue.Failures
	if v.requeue.Failures == 0 || tries < int64(r.RetryBudget) {
		return v
	}
	return v.parked(retriesSpent(tries, v.reason()))
}

// turnedAway completes the verdict for a reply that refuses our credential or our address. The ticket waits with its
// paused target, unless something shows that the refusal concerns it alone.
func (r Remote) turnedAway(v verdict, reply outbox.Reply, blame outbox.Blame) verdict {
	switch {
	case reply.OwnPlace && outbox.IsOwnEffect(r.Name):
		const why = "the target does not know what the address names: check it there, and the target's url: "
		return v.parked(followedBy(outbox.NewReason(why, outbox.CauseNoPlace, "kind", "own_effect"), reply.Why()))
	case reply.OwnPlace:
		const why = "the target does not know the payment or article in the address: check the order there, and the target's url: "
		return v.parked(followedBy(outbox.NewReason(why, outbox.CauseNoPlace, "kind", "order"), reply.Why()))
	case blame.ToPerson:
		return v.parked(followedBy(outbox.NewReason("the target takes other tickets and refuses this one: ", outbox.CauseRefusedAlone), reply.Why()))
	}
	return v
}

// parked sends the ticket to review.
func (v verdict) parked(why outbox.Reason) verdict {
	v.do = doPark
	v.detail = why.Detail
	v.cause = why.Cause
	return v
}

func hasFailed(answer outbox.Reason) outbox.Reason {
	return outbox.NewReason("it has failed at the target ("+answer.Detail+"): "+outbox.AdviceAfterFailure, outbox.CauseFailed).Quoting(answer)
}

// inLightOf corrects the evidence of a reply by the ticket's earlier sends.
func (r Remote) inLightOf(p outbox.Past, reply outbox.Reply) outbox.Reply {
	refusal := reply.Evidence == outbox.Rejected || reply.Evidence == outbox.Failed
	switch {
	case p.Unclear.Contradicts(reply):
		reply.Evidence = outbox.Doubtful
		why := fmt.Sprintf("it has probably happened twice, as %s and as %s, since its service ignores keys: undo one there, and resolve it. It answered ",
			p.Unclear.Receipt, reply.Receipt)
		twice := outbox.NewReason(why, outbox.CauseAnswered, "kind", "second_receipt", "first", p.Unclear.Receipt, "second", reply.Receipt)
		return reply.Saying(followedBy(twice, reply.Why()))
	case reply.Replayed && !p.MayBeStored && !refusal:
		// A look-up by this key would find the same effect, so only a person can tell whose it is.
		reply.Evidence = outbox.Doubtful
		reply.Final = true
		const why = "the target knew this key before this file sent it, from another shop or a lost file: look there whether that effect is this ticket's. It answered "
		return reply.Saying(followedBy(outbox.NewReason(why, outbox.CauseAnswered, "kind", "key_known"), reply.Why()))
	case refusal && p.Unknown > 0 && !r.rejectionEndsDoubt(p, reply):
		reply.Evidence = outbox.Unknown
		reply.Final = reply.Final && !reply.Inconclusive
		const why = "refused, but an earlier try may have been carried out: "
		return reply.Saying(followedBy(outbox.NewReason(why, outbox.CauseAnswered, "kind", "refused_repeat"), reply.Why()))
	case reply.Evidence == outbox.Happened && reply.Inconclusive && p.Unknown > 0: // "already done" may be the first request, still running
		reply.Evidence = outbox.Unknown
	case isProxyPage(p, reply):
		reply.Evidence = outbox.Unknown
	}
	return reply
}

// unknown completes the verdict for a reply that does not show whether the effect happened.
func (r Remote) unknown(v verdict, t outbox.Ticket, reply outbox.Reply, wait time.Duration, blame outbox.Blame) verdict {
	canRepeat := r.KeyTTL != 0 || r.inCode()
	switch {
	case reply.MadeBefore: // due at once, for its lookup
		return v
	case r.Transactional: // likewise, so that a cancellation finds no doubt. The backoff follows the lookup.
		v = v.again(reply, wait, blame)
		v.requeue.WaitMS = 0
		return v
	case !r.canBeAsked() && !canRepeat:
		return v.parked(r.whyNoKeys(t, reply.Why()))
	}
	return v.again(reply, wait, blame)
}
