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
	cause   store.TicketCause // of doPark and doFail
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
	v := verdict{outcome: reply.Evidence, final: reply.Final, do: doRequeue, detail: reply.Detail, requeue: store.Requeue{Detail: reply.Detail}}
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
		failed := hasFailed(reply.Detail)
		v.detail, v.cause = failed.Detail, failed.Cause
	case store.Doubtful:
		return v.parked(store.CauseUnknown, "", reply.Detail)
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
		return v.parked(store.CauseNoPlace, "the target does not know what the address names: check it there, and the target's url: ", reply.Detail)
	case reply.OwnPlace:
		return v.parked(store.CauseNoPlace, "the target does not know the payment or article in the address: check the order there, and the target's url: ", reply.Detail)
	case p.RefusedAlone:
		return v.parked(store.CauseRefusedAlone, "the target takes other tickets and refuses this one: ", reply.Detail)
	}
	v.pauses = true
	return v
}

// parked sends the ticket to review. Its detail is the sentence, followed by the target's answer.
func (v verdict) parked(code store.CauseCode, sentence, answer string) verdict {
	v.do = doPark
	v.detail = sentence + answer
	v.cause = store.TicketCause{Code: code, Args: store.NewArgs("answer", answer)}
	return v
}

func hasFailed(answer string) store.Why {
	return store.NewWhy("it has failed at the target ("+answer+"): "+store.AdviceAfterFailure, store.CauseFailed, "answer", answer)
}

// inLightOf corrects the evidence of a reply by the ticket's earlier sends.
func inLightOf(p store.Past, reply store.Reply) store.Reply {
	refusal := reply.Evidence == store.Rejected || reply.Evidence == store.Failed
	switch {
	case reply.Replayed && !p.MayBeStored && !refusal:
		// A look-up by this key would find the same effect, so only a person can tell whose it is.
		reply.Evidence = store.Doubtful
		reply.Final = true
		reply.Detail = "the target knew this key before this file sent it, from another shop or a lost file: look there whether that effect is this ticket's. It answered " + reply.Detail
	case refusal && p.Unknown > 0:
		reply.Evidence = store.Unknown
		reply.Detail = "refused, but an earlier try may have been carried out: " + reply.Detail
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
		return v.parked(store.CauseUnknown, "it is not known whether it happened, and the target honours no keys: ask it before it is sent again. ", reply.Detail)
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
