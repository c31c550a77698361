package rules

import (
	"cmp"
	"fmt"
	"time"

	"comanda/store/outbox"
)

// Verdict is the consequence of a reply for the attempt and the ticket.
type Verdict struct {
	Outcome outbox.Evidence // of the attempt
	Final   bool            // the key is spent
	Do      VerdictKind
	Requeue outbox.Requeue
	Proves  bool // the address has taken an effect
	Detail  string
	Cause   outbox.Cause // of Detail

	EndsDoubt bool // of DoMarkDead: no earlier send has taken effect either
}

// Reason is what the attempt and the ticket keep of the verdict.
func (v Verdict) Reason() outbox.Reason { return outbox.Reason{Detail: v.Detail, Cause: v.Cause} }

type VerdictKind string

const (
	DoMarkDone VerdictKind = "mark done"
	DoAwait    VerdictKind = "await"
	DoRequeue  VerdictKind = "requeue"
	DoPark     VerdictKind = "park"
	DoFail     VerdictKind = "fail" // park, and it is known not to have happened
	DoMarkDead VerdictKind = "mark dead"
)

// Judge derives the verdict from a reply, the ticket's earlier sends, and whose fault a failure is; wait is the backoff.
func (r Remote) Judge(t outbox.Ticket, p outbox.Past, reply outbox.Reply, wait time.Duration, blame outbox.Blame) Verdict {
	answer := reply.Reason()
	v := Verdict{Outcome: reply.Evidence, Final: reply.Final, Do: DoRequeue, Detail: answer.Detail, Cause: answer.Cause, Requeue: outbox.Requeue{}.For(answer)}
	switch reply.Evidence {
	case outbox.Happened:
		v.Do = DoMarkDone
		v.Proves = true
	case outbox.Accepted:
		v.Do = DoAwait
		v.Proves = true
	case outbox.Rejected:
		return r.rejected(v, t, p, reply)
	case outbox.Failed:
		v.Do = DoFail
		failed := HasFailed(answer)
		v.Detail, v.Cause = failed.Detail, failed.Cause
	case outbox.Doubtful:
		return v.parked(Unclear(answer))
	case outbox.NotSent, outbox.NotYet:
		return r.notTaken(v.Again(reply, wait, blame), t, p)
	case outbox.Denied, outbox.NoPlace:
		return r.turnedAway(v, reply, blame)
	default:
		if r.Policy(p) == RepeatAlways {
			return r.withinBudget(v.Again(reply, wait, blame), t, p)
		}
		if r.isRejectedAgain(p, reply) {
			return v.parked(r.rejectedInDoubt(p, answer))
		}
		return r.unknown(v, t, reply, wait, blame)
	}
	return v
}

// Again gives a ticket that is to be tried again its wait and its charge. If the fault is its target's it gets neither,
// since probes have their own pace.
func (v Verdict) Again(reply outbox.Reply, wait time.Duration, blame outbox.Blame) Verdict {
	if reply.Later > 0 {
		v.Requeue.WaitMS = max(1, reply.Later.Milliseconds())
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
	v.Requeue.WaitMS = max(1, wait.Milliseconds())
	if blame.Charge {
		v.Requeue.Failures = 1
	}
	return v
}

// notTaken completes the verdict for a reply by which nothing has happened. If an earlier send is in doubt, Plan minds the
// budget.
func (r Remote) notTaken(v Verdict, t outbox.Ticket, p outbox.Past) Verdict {
	wasRolledBack := r.InCode() && p.Unknown == 0
	if r.Policy(p) == RepeatAlways || wasRolledBack {
		return r.withinBudget(v, t, p)
	}
	failures := t.Failures + v.Requeue.Failures
	budgetSpent := v.Requeue.Failures > 0 && failures >= int64(r.RetryBudget)
	if !budgetSpent || p.Unknown > 0 {
		return v
	}
	detail := fmt.Sprintf("the service takes other tickets, and has not taken this one in %d tries: ", failures)
	return v.parked(FollowedBy(outbox.NewReason(detail, outbox.CauseRefusedAlone, "kind", "budget", "times", fmt.Sprint(failures)), v.Reason()))
}

// withinBudget sends a ticket that has no doubt to mind to review with the failure that spends its retry budget.
func (r Remote) withinBudget(v Verdict, t outbox.Ticket, p outbox.Past) Verdict {
	tries := r.FailedTries(t, p) + v.Requeue.Failures
	if v.Requeue.Failures == 0 || tries < int64(r.RetryBudget) {
		return v
	}
	return v.parked(RetriesSpent(tries, v.Reason()))
}

// turnedAway completes the verdict for a reply that refuses our credential or our address. The ticket waits with its
// paused target, unless something shows that the refusal concerns it alone.
func (r Remote) turnedAway(v Verdict, reply outbox.Reply, blame outbox.Blame) Verdict {
	switch {
	case reply.OwnPlace && outbox.IsOwnEffect(r.Name):
		const detail = "the service does not know what the address names: check it there, and the effect's url: "
		return v.parked(FollowedBy(outbox.NewReason(detail, outbox.CauseNoPlace, "kind", "own_effect"), reply.Reason()))
	case reply.OwnPlace:
		const detail = "the service does not know the payment or article in the address: check the order there, and the effect's url: "
		return v.parked(FollowedBy(outbox.NewReason(detail, outbox.CauseNoPlace, "kind", "order"), reply.Reason()))
	case blame.ToPerson:
		return v.parked(FollowedBy(outbox.NewReason("the service takes other tickets and rejects this one: ", outbox.CauseRefusedAlone), reply.Reason()))
	}
	return v
}

// parked sends the ticket to review.
func (v Verdict) parked(reason outbox.Reason) Verdict {
	v.Do = DoPark
	v.Detail = reason.Detail
	v.Cause = reason.Cause
	return v
}

// HasFailed is the reason of a ticket whose target says that its effect has failed.
func HasFailed(answer outbox.Reason) outbox.Reason {
	return outbox.NewReason("it has failed at the service ("+answer.Detail+"): "+outbox.AdviceAfterFailure, outbox.CauseFailed).Quoting(answer)
}

// inLightOf corrects the evidence of a reply by the ticket's earlier sends.
func (r Remote) inLightOf(p outbox.Past, reply outbox.Reply) outbox.Reply {
	refusal := reply.Evidence == outbox.Rejected || reply.Evidence == outbox.Failed
	switch {
	case p.Unclear.Contradicts(reply):
		reply.Evidence = outbox.Doubtful
		detail := fmt.Sprintf("it has probably happened twice, as %s and as %s, since its service ignores keys: undo one there, and resolve it. It answered ",
			p.Unclear.Receipt, reply.Receipt)
		twice := outbox.NewReason(detail, outbox.CauseAnswered, "kind", "second_receipt", "first", p.Unclear.Receipt, "second", reply.Receipt)
		return reply.Saying(FollowedBy(twice, reply.Reason()))
	case reply.Replayed && !p.MayBeStored && !refusal:
		// A look-up by this key would find the same effect, so only a person can tell whose it is.
		reply.Evidence = outbox.Doubtful
		reply.Final = true
		const detail = "the service knew this key before this file sent it, from another shop or a lost file: look there whether that effect is this ticket's. It answered "
		return reply.Saying(FollowedBy(outbox.NewReason(detail, outbox.CauseAnswered, "kind", "key_known"), reply.Reason()))
	case refusal && p.Unknown > 0 && !r.rejectionEndsDoubt(p, reply):
		reply.Evidence = outbox.Unknown
		reply.Final = reply.Final && !reply.Inconclusive
		const detail = "refused, but an earlier try may have been carried out: "
		return reply.Saying(FollowedBy(outbox.NewReason(detail, outbox.CauseAnswered, "kind", "refused_repeat"), reply.Reason()))
	case reply.Evidence == outbox.Happened && reply.Inconclusive && p.Unknown > 0: // "already done" may be the first request, still running
		reply.Evidence = outbox.Unknown
	case isProxyPage(p, reply):
		reply.Evidence = outbox.Unknown
	}
	return reply
}

// unknown completes the verdict for a reply that does not show whether the effect happened.
func (r Remote) unknown(v Verdict, t outbox.Ticket, reply outbox.Reply, wait time.Duration, blame outbox.Blame) Verdict {
	canRepeat := r.KeyTTL != 0 || r.InCode()
	switch {
	case reply.MadeBefore: // due at once, for its lookup
		return v
	case r.Transactional: // likewise, so that a cancellation finds no doubt. The backoff follows the lookup.
		v = v.Again(reply, wait, blame)
		v.Requeue.WaitMS = 0
		return v
	case !r.CanBeAsked() && !canRepeat:
		return v.parked(r.noKeysReason(t, reply.Reason()))
	}
	return v.Again(reply, wait, blame)
}
