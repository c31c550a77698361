package relay

import (
	"fmt"
	"net/http"
	"time"

	"comanda/store/outbox"
)

// step is the next action for a ticket, with its reason.
type step struct {
	do      stepKind
	why     string
	cause   outbox.Cause // of why, where the ticket keeps that
	through int64        // of stepWait: the last delivery that the refund waits for, as in shop.Wait
	waitMS  int64        // of stepCanary
}

// parks is the step that sends a ticket to review.
func parks(why outbox.Reason) step { return stepFor(stepPark, why) }

func stepFor(do stepKind, why outbox.Reason) step {
	return step{do: do, why: why.Detail, cause: why.Cause}
}

func (s step) reason() outbox.Reason { return outbox.Reason{Detail: s.why, Cause: s.cause} }

type stepKind string

const (
	stepSend      stepKind = "send"
	stepLookup    stepKind = "lookup"
	stepMarkDone  stepKind = "mark done"
	stepPark      stepKind = "park"
	stepStop      stepKind = "stop"        // the gate has refused it
	stepHold      stepKind = "hold"        // it is a step, and its run does not let it go
	stepWait      stepKind = "wait"        // for news that may change the gate's answer
	stepReadAppDB stepKind = "read app db" // and plan again
	stepCanary    stepKind = "canary"      // another ticket is repeated first
	stepAskOfList stepKind = "ask of list" // whether to send without looking
	stepAwait     stepKind = "await"       // the effect is pending at a target that can't be asked
	stepClock     stepKind = "clock"       // the age of a send can be proven once the clock is synchronised
	stepRelease   stepKind = "release"     // there is no time left for a send or a lookup
)

// plan chooses the next step from a ticket's earlier sends. By default an unknown send is repeated only while the target
// surely remembers its key.
func (r Remote) plan(t outbox.Ticket, p outbox.Past, budget int64) step {
	policy := r.policy(p)
	tries := r.failedTries(t, p)
	switch {
	case p.InLedger:
		return step{do: stepMarkDone, why: "its effect is known to have happened"}
	case p.Unknown == 0:
		return step{do: stepSend}
	case policy == repeatAlways && tries >= budget:
		return parks(retriesSpent(tries, t.Why()))
	case policy == repeatAlways:
		return step{do: stepSend}
	case p.Elsewhere != "":
		why := fmt.Sprintf("sent to an address that is no longer configured (%s): ask there whether it happened", p.Elsewhere)
		return parks(outbox.NewReason(why, outbox.CauseUnknown, "kind", "elsewhere", "address", p.Elsewhere))
	case p.Renamed:
		return parks(outbox.WordedFor(p.Promoted, outbox.NewReason(p.Doubtful, outbox.CauseUnknown, "kind", "renamed")))
	case p.Unclear.MayRepeat && r.remembers(p) && t.Failures < budget:
		return step{do: stepSend}
	case p.Unclear.MayRepeat && t.Failures >= budget:
		return parks(retriesSpent(t.Failures, t.Why()))
	case p.NeedsPerson:
		return parks(unclear(outbox.Reason{Detail: p.Doubtful, Cause: p.DoubtCause}))
	case r.Transactional, r.prefersLookup(p):
		return step{do: stepLookup}
	case p.Accepted:
		return step{do: stepAwait}
	case p.Presumed && !r.mayRepeatPresumed(p):
		return parks(outbox.WordedFor(p.Promoted, outbox.NewReason(outbox.PerhapsSent, outbox.CausePerhapsSent)))
	case policy == repeatOwnCalls && tries >= budget:
		sentence := fmt.Sprintf("gave up after %d calls that failed or did not end", tries)
		why := outbox.NewReason(sentence, outbox.CauseUnknown, "kind", "calls", "times", fmt.Sprint(tries))
		return parks(withLast(why, outbox.Reason{Detail: p.LastAnswer, Cause: p.LastCause}))
	case policy == repeatOwnCalls:
		return step{do: stepSend}
	case p.MadeBefore:
		return parks(madeBefore(t.Why()))
	case p.LastReplayed:
		why := "the target repeats a stored failure for this key: ask it whether it happened. If not, resolve it so, and a retry gets a new key; last: " + t.Detail
		return parks(outbox.NewReason(why, outbox.CauseUnknown, "kind", "stored_failure").Quoting(t.Why()))
	case p.Age == outbox.AgeAwaitsClock && r.KeyTTL > 0:
		const why = "sent before the machine restarted; waits for the clock to be synchronised, to prove that its key is still good"
		return stepFor(stepClock, outbox.NewReason(why, outbox.CauseWaits, "kind", "clock"))
	case r.remembers(p) && t.Failures < budget:
		return step{do: stepSend}
	case r.CanLookup:
		return step{do: stepLookup}
	}
	return parks(r.whyPark(t, budget))
}

// prefersLookup reports whether an unknown send is looked up even though the target may still honour its key.
func (r Remote) prefersLookup(p outbox.Past) bool {
	if p.Accepted { // it is under way there, and only its end is not known
		return r.CanFollow || r.CanLookup
	}
	repeatWouldNotTell := p.MadeBefore || p.LastReplayed || refused(p)
	ageInDoubt := p.Age != outbox.AgeProven
	return r.CanLookup && (repeatWouldNotTell || ageInDoubt || r.needsLookupFirst(p))
}

// unclear is the reason of a ticket whose answer needs a person.
func unclear(answer outbox.Reason) outbox.Reason {
	return outbox.NewReason(answer.Detail, outbox.CauseUnknown, "kind", "unclear").Quoting(answer)
}

func madeBefore(last outbox.Reason) outbox.Reason {
	why := "the target says that this was done before, and it is not known to be ours: look there, and resolve it; last: " + last.Detail
	return outbox.NewReason(why, outbox.CauseMadeBefore).Quoting(last)
}

// whyPark tells the operator why the ticket is not sent again.
func (r Remote) whyPark(t outbox.Ticket, budget int64) outbox.Reason {
	switch {
	case r.KeyTTL == 0:
		return r.whyNoKeys(t, t.Why())
	case t.Failures >= budget:
		why := fmt.Sprintf("gave up after %d answers that tell nothing: ask the target whether it happened", t.Failures)
		return withLast(outbox.NewReason(why, outbox.CauseUnknown, "kind", "answers", "times", fmt.Sprint(t.Failures)), t.Why())
	}
	const why = "it is not known whether it happened, and by now the target may have forgotten the key: ask it before it is sent again"
	return withLast(outbox.NewReason(why, outbox.CauseUnknown, "kind", "key_forgotten"), t.Why())
}

// whyNoKeys is the reason of a send in doubt at a target without a key-ttl. Where the settings are only silent, it says what to add.
func (r Remote) whyNoKeys(t outbox.Ticket, last outbox.Reason) outbox.Reason {
	if !r.LacksKeyTTL() {
		const why = "it is not known whether it happened, and the target honours no keys: ask it before it is sent again"
		return withLast(outbox.NewReason(why, outbox.CauseUnknown, "kind", "no_keys"), last)
	}
	why := "It may have happened: ask the target, then use `comanda tickets resolve`. " +
		"For later sends, set " + r.KeyTTLSetting + " if it keeps keys that long"
	if last.Detail != "" {
		why = last.Detail + ". " + why
	}
	check := ""
	if outbox.IsOwnEffect(r.Name) {
		check = "comanda targets check " + r.Name
		why += " (see `" + check + "`)"
	}
	// A step in doubt must be resolved. At the shop's targets, the confirmation would also release refunds that a limit holds.
	retry := ""
	if outbox.IsOwnEffect(r.Name) && !outbox.IsStepKey(t.Key) {
		retry = "comanda tickets retry --status review --effect-type " + r.Name + " --confirm 'send again'"
		why += ". If it still has the keys of all tickets in review, run `" + retry + "`"
	}
	return outbox.NewReason(why, outbox.CauseUnknown, "kind", "no_key_ttl", "setting", r.KeyTTLSetting, "check", check, "retry", retry).Quoting(last)
}

// withLast adds the target's last answer to a reason, if there is one.
func withLast(why, last outbox.Reason) outbox.Reason {
	if last.Detail == "" {
		return why
	}
	why.Detail += "; last: "
	return followedBy(why, last)
}

// followedBy ends a reason with the one that it quotes.
func followedBy(why, last outbox.Reason) outbox.Reason {
	why.Detail += last.Detail
	return why.Quoting(last)
}

// refused reports whether the repeat of an unknown send was refused. Only a lookup can then tell whether the first one
// happened.
func refused(p outbox.Past) bool {
	wasRepeated := p.Unknown > 1
	clientError := p.LastStatus >= 400 && p.LastStatus < 500
	return wasRepeated && clientError && p.LastStatus != http.StatusRequestTimeout
}

// remembers reports whether the target surely still honours the key of the oldest unknown send. It takes the shorter of
// the key's lifetimes configured then and now, and trusts half of it, since the target has its own clock. A new send
// must also end within the lifetime.
func (r Remote) remembers(p outbox.Past) bool {
	first := time.Duration(p.FirstMS) * time.Millisecond
	ttl := min(r.KeyTTL, time.Duration(p.KeyTTL)*time.Millisecond)
	ageIsKnown := p.Age == outbox.AgeProven || p.Age == outbox.AgeLikely
	return ageIsKnown && first < ttl/2 && first+r.Timeout < ttl
}
