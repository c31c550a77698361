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
	pause   string        // why the target is to be paused; "" when it is not
	proves  bool          // the address has taken an effect
	detail  string
}

type verdictKind string

const (
	doRemember verdictKind = "remember"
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
		v.do, v.proves = doRemember, true
	case store.Accepted:
		v.do, v.proves = doAwait, true
	case store.Rejected:
		v.do = doBury
	case store.Failed:
		v.do, v.detail = doFail, hasFailed(reply.Detail)
	case store.Doubtful:
		v.do = doPark
	case store.NotSent:
		if !reach.Offline {
			v.requeue.WaitMS = max(1, wait.Milliseconds())
		}
	case store.NotYet:
		v.hold = cmp.Or(reply.RetryAfter, wait)
	case store.Denied, store.NoPlace:
		switch {
		case reply.OwnPlace && store.IsOwnEffect(r.Name):
			v.do, v.detail = doPark, "the target does not know what the address names: check it there, and the target's url: "+reply.Detail
		case reply.OwnPlace:
			v.do, v.detail = doPark, "the target does not know the payment or article in the address: check the order there, and the target's url: "+reply.Detail
		case p.RefusedAlone:
			v.do, v.detail = doPark, "the target takes other tickets and refuses this one: "+reply.Detail
		default:
			v.pause = reply.Detail
		}
	default:
		return r.unknown(v, p, reply, wait, reach)
	}
	return v
}

func hasFailed(answer string) string {
	return "it has failed at the target (" + answer + "): " + store.AdviceAfterFailure
}

// inLightOf corrects the evidence of a reply by the ticket's earlier sends.
func inLightOf(p store.Past, reply store.Reply) store.Reply {
	refusal := reply.Evidence == store.Rejected || reply.Evidence == store.Failed
	switch {
	case reply.Replayed && !p.MayBeStored && !refusal:
		// A look-up by this key would find the same effect, so only a person can tell whose it is.
		reply.Evidence, reply.Final = store.Doubtful, true
		reply.Detail = "the target knew this key before this file sent it, from another shop or a lost file: look there whether that effect is this ticket's. It answered " + reply.Detail
	case refusal && p.Unknown > 0:
		reply.Evidence, reply.Detail = store.Unknown, "refused, but an earlier try may have been carried out: "+reply.Detail
	case reply.Evidence == store.NoPlace && p.Proven && reply.Unreachable: // a proxy's page, not the target's answer
		reply.Evidence = store.Unknown
	}
	return reply
}

// unknown completes the verdict for a reply that does not show whether the effect happened.
func (r Remote) unknown(v verdict, p store.Past, reply store.Reply, wait time.Duration, reach store.Reach) verdict {
	switch canList, _ := r.lists(); {
	case reply.MadeBefore: // due at once, for its lookup
	case r.KeyTTL == 0 && !r.CanLookup && !canList && !r.inCode():
		v.do, v.detail = doPark, "it is not known whether it happened, and the target honours no keys: ask it before it is sent again. "+reply.Detail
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
