package rules

import "comanda/store/outbox"

// A rejection says that one request had no effect. This file decides what it says about the earlier sends in doubt.

// rejected completes the verdict for a final rejection.
func (r Remote) rejected(v Verdict, t outbox.Ticket, p outbox.Past, reply outbox.Reply) Verdict {
	v.Do = DoMarkDead
	if p.Unknown == 0 {
		return v
	}
	// A function is trusted to know its earlier calls. For a step it must promise that, since a rollback would follow.
	isFunction := r.Policy(p) == repeatOwnCalls
	isTrusted := isFunction && !outbox.IsStepKey(t.Key)
	hasOnlyRead := r.ReadOnly && !p.Presumed // a lost database may have got a result, and gone on
	v.EndsDoubt = isTrusted || hasOnlyRead || r.rejectionEndsDoubt(p, reply)
	if isFunction && !v.EndsDoubt {
		reason := r.rejectedInDoubt(p, v.Reason())
		v.Detail = reason.Detail
		v.Cause = reason.Cause
	}
	return v
}

// rejectionEndsDoubt reports whether a rejection proves that no earlier send of the ticket took effect. It does if the
// service stores rejections under the idempotency key, since that service would have replayed a success instead.
func (r Remote) rejectionEndsDoubt(p outbox.Past, reply outbox.Reply) bool {
	if reply.Inconclusive {
		return false
	}
	isStored := r.RemembersRefusals || reply.Replayed
	isNoReplay := p.Unclear.Status != 0 && reply.Status != p.Unclear.Status // the service has given this key another response
	return isStored && !isNoReplay && r.keyCoversEverySend(p)
}

// keyCoversEverySend reports whether the response stored under the ticket's key accounts for all its sends in doubt.
func (r Remote) keyCoversEverySend(p outbox.Past) bool {
	switch {
	case !outbox.IsOwnEffect(r.Name), r.IsAtLeastOnce():
		return false
	case p.Presumed: // a lost database may have got this rejection too, and then succeeded under a new key
		return false
	case r.InCode(): // a function's key never expires
		return true
	}
	return p.Age == outbox.AgeProven && r.remembers(p)
}

// isRejectedAgain reports whether an own effect has rejected a second repeat of a send in doubt with the same status. Further
// repeats would tell nothing new. Bodies are not compared, since they often hold a request id.
func (r Remote) isRejectedAgain(p outbox.Past, reply outbox.Reply) bool {
	if reply.Inconclusive { // the earlier request may still end, and a later repeat then gets its response
		return false
	}
	isRejectedRepeat := reply.Reason().Cause.Args.Get("kind") == "refused_repeat"
	isSameRejection := isRejectedRepeat && reply.Status == p.RejectedStatus
	return isSameRejection && outbox.IsOwnEffect(r.Name) && !r.CanLookup
}

// rejectedInDoubt is the reason of a ticket that stays in doubt after its last rejection. It names the setting only if that
// would have ended the doubt.
func (r Remote) rejectedInDoubt(p outbox.Past, rejection outbox.Reason) outbox.Reason {
	sentence := "it was rejected after a send in doubt: ask its service whether that send took effect, and resolve it"
	setting := ""
	if !r.RemembersRefusals && r.keyCoversEverySend(p) {
		setting = "remembers-refusals = true"
		if r.InCode() || r.IsTyped {
			setting = "queue.EffectOptions.RemembersRejections"
		}
		sentence += ". If the service stores rejections under the idempotency key, set " + setting
	}
	return WithLast(outbox.NewReason(sentence, outbox.CauseUnknown, "kind", "rejected", "setting", setting), rejection)
}
