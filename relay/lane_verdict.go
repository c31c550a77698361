package relay

import (
	"cmp"
	"time"

	"comanda/store"
)

// verdict is the consequence of a reply for the attempt, the ticket and the target.
type verdict struct {
	outcome store.Evidence // of the attempt
	final   bool           // the key is spent
	do      verdictKind
	requeue store.Requeue
	hold    time.Duration // leave the target alone for so long
	pauses  bool          // the target is to be paused, and detail says why
	proves  bool          // the address has taken an effect
	detail  string
	cause   store.TicketCause // of detail
}

func (v verdict) reason() store.Why { return store.Why{Detail: v.detail, Cause: v.cause} }

type verdictKind string

const (
	doMarkDone verdictKind = "mark done"
	doAwait    verdictKind = "await"
	doRequeue  verdictKind = "requeue"
	doPark     verdictKind = "park"
	doFail     verdictKind = "fail" // park, and it is known not to have happened
	doBury     verdictKind = "bury"
)

// judge derives the verdict from a reply and the ticket's earlier sends; wait is the backoff. An offline target's tickets
// get no wait, since probes have their own pace.
func (r Remote) judge(p store.Past, reply store.Reply, wait time.Duration, reach store.Reach) verdict {
	if !r.inCode() {
		reply = inLightOf(p, reply)
	}
	answer := reply.Why()
	v := verdict{outcome: reply.Evidence, final: reply.Final, do: doRequeue, detail: answer.Detail, cause: answer.Cause, requeue: store.Requeue{}.For(answer)}
	switch reply.Evidence {
	case store.Happened:
		v.do = doMarkDone
		v.proves = true
	case store.Accepted:
		v.do = doAwait
		v.proves = true
	case store.Rejected:
		v.do = doBury
	case store.Failed:
		v.do = doFail
		failed := hasFailed(answer)
		v.detail, v.cause = failed.Detail, failed.Cause
	case store.Doubtful:
		return v.parked(unclear(answer))
	case store.NotSent:
		if !reach.Offline {
			v.requeue.WaitMS = max(1, wait.Milliseconds())
		}
	case store.NotYet:
		v.hold = cmp.Or(reply.RetryAfter, wait)
	case store.Denied, store.NoPlace:
		return r.turnedAway(v, p, reply)
	default:
		return r.unknown(v, p, reply, wait, reach)
	}
	return v
}

// turnedAway completes the verdict for a reply that refuses our credential or our address. That pauses the whole target,
// unless something shows that it concerns this ticket alone.
func (r Remote) turnedAway(v verdict, p store.Past, reply store.Reply) verdict {
	switch {
	case reply.OwnPlace && store.IsOwnEffect(r.Name):
		const why = "the target does not know what the address names: check it there, and the target's url: "
		return v.parked(followedBy(store.NewWhy(why, store.CauseNoPlace, "kind", "own_effect"), reply.Why()))
	case reply.OwnPlace:
		const why = "the target does not know the payment or article in the address: check the order there, and the target's url: "
		return v.parked(followedBy(store.NewWhy(why, store.CauseNoPlace, "kind", "order"), reply.Why()))
	case p.RefusedAlone:
		return v.parked(followedBy(store.NewWhy("the target takes other tickets and refuses this one: ", store.CauseRefusedAlone), reply.Why()))
	}
	v.pauses = true
	return v
}

// parked sends the ticket to review.
func (v verdict) parked(why store.Why) verdict {
	v.do = doPark
	v.detail = why.Detail
	v.cause = why.Cause
	return v
}

func hasFailed(answer store.Why) store.Why {
	return store.NewWhy("it has failed at the target ("+answer.Detail+"): "+store.AdviceAfterFailure, store.CauseFailed).Quoting(answer)
}

// inLightOf corrects the evidence of a reply by the ticket's earlier sends.
func inLightOf(p store.Past, reply store.Reply) store.Reply {
	refusal := reply.Evidence == store.Rejected || reply.Evidence == store.Failed
	switch {
	case reply.Replayed && !p.MayBeStored && !refusal:
		// A look-up by this key would find the same effect, so only a person can tell whose it is.
		reply.Evidence = store.Doubtful
		reply.Final = true
		const why = "the target knew this key before this file sent it, from another shop or a lost file: look there whether that effect is this ticket's. It answered "
		return reply.Saying(followedBy(store.NewWhy(why, store.CauseAnswered, "kind", "key_known"), reply.Why()))
	case refusal && p.Unknown > 0:
		reply.Evidence = store.Unknown
		const why = "refused, but an earlier try may have been carried out: "
		return reply.Saying(followedBy(store.NewWhy(why, store.CauseAnswered, "kind", "refused_repeat"), reply.Why()))
	case reply.Evidence == store.NoPlace && p.Proven && reply.Unreachable: // a proxy's page, not the target's answer
		reply.Evidence = store.Unknown
	}
	return reply
}

// unknown completes the verdict for a reply that does not show whether the effect happened.
func (r Remote) unknown(v verdict, p store.Past, reply store.Reply, wait time.Duration, reach store.Reach) verdict {
	canAsk := r.CanLookup || r.canList()
	canRepeat := r.KeyTTL != 0 || r.inCode()
	switch {
	case reply.MadeBefore: // due at once, for its lookup
	case !canAsk && !canRepeat:
		return v.parked(followedBy(store.NewWhy(honoursNoKeys+". ", store.CauseUnknown, "kind", "no_keys"), reply.Why()))
	case reach.Offline:
		v.hold = reply.RetryAfter
	default:
		v.requeue.WaitMS = max(1, cmp.Or(reply.RetryAfter, wait).Milliseconds())
		if charged(p, reach) {
			v.requeue.Failures = 1
		}
	}
	return v
}
