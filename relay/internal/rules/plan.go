package rules

import (
	"fmt"
	"net/http"
	"time"

	"comanda/store/outbox"
)

// Action is the next action for a ticket, with its reason.
type Action struct {
	Do     ActionKind
	Detail string
	Cause  outbox.Cause // of Detail, where the ticket keeps that
	WaitMS int64        // of AwaitCanary
}

// ParkFor is the action that sends a ticket to review.
func ParkFor(reason outbox.Reason) Action { return ActionFor(Park, reason) }

// ActionFor is an action with its reason.
func ActionFor(do ActionKind, reason outbox.Reason) Action {
	return Action{Do: do, Detail: reason.Detail, Cause: reason.Cause}
}

// Reason is what the ticket keeps of the action.
func (a Action) Reason() outbox.Reason { return outbox.Reason{Detail: a.Detail, Cause: a.Cause} }

// ActionKind names an action. Package shoprules adds those of the shop's gate.
type ActionKind string

const (
	Send        ActionKind = "send"
	Lookup      ActionKind = "lookup"
	MarkDone    ActionKind = "mark done"
	Park        ActionKind = "park"
	Hold        ActionKind = "hold"        // it is a step, and its run does not let it go
	ReadAppDB   ActionKind = "read app db" // and plan again
	AwaitCanary ActionKind = "canary"      // another ticket is repeated first
	AwaitTarget ActionKind = "await"       // the effect is pending at a target that can't be asked
	AwaitClock  ActionKind = "clock"       // the age of a send can be proven once the clock is synchronised
	Release     ActionKind = "release"     // there is no time left for a send or a lookup
)

// Plan chooses the next action from a ticket's earlier sends. By default an unknown send is repeated only while the target
// surely remembers its key.
func (r Remote) Plan(t outbox.Ticket, p outbox.Past, budget int64) Action {
	policy := r.Policy(p)
	tries := r.FailedTries(t, p)
	switch {
	case p.InLedger:
		return Action{Do: MarkDone, Detail: "its effect is known to have happened"}
	case p.Unknown == 0:
		return Action{Do: Send}
	case policy == RepeatAlways && tries >= budget:
		return ParkFor(RetriesSpent(tries, t.Reason()))
	case policy == RepeatAlways:
		return Action{Do: Send}
	case p.Elsewhere != "":
		detail := fmt.Sprintf("sent to an address that is no longer configured (%s): ask there whether it happened", p.Elsewhere)
		return ParkFor(outbox.NewReason(detail, outbox.CauseUnknown, "kind", "elsewhere", "address", p.Elsewhere))
	case p.Renamed:
		return ParkFor(outbox.RephrasedFor(p.Promoted, outbox.NewReason(p.Doubtful, outbox.CauseUnknown, "kind", "renamed")))
	case p.Unclear.MayRepeat && r.remembers(p) && t.Failures < budget:
		return Action{Do: Send}
	case p.Unclear.MayRepeat && t.Failures >= budget:
		return ParkFor(RetriesSpent(t.Failures, t.Reason()))
	case p.NeedsPerson:
		return ParkFor(Unclear(outbox.Reason{Detail: p.Doubtful, Cause: p.DoubtCause}))
	case r.Transactional, r.prefersLookup(p):
		return Action{Do: Lookup}
	case p.Accepted:
		return Action{Do: AwaitTarget}
	case p.Presumed && !r.MayRepeatPresumed(p):
		return ParkFor(outbox.RephrasedFor(p.Promoted, outbox.NewReason(outbox.PerhapsSent, outbox.CausePerhapsSent)))
	case policy == repeatOwnCalls && tries >= budget:
		sentence := fmt.Sprintf("gave up after %d calls that failed or did not end", tries)
		reason := outbox.NewReason(sentence, outbox.CauseUnknown, "kind", "calls", "times", fmt.Sprint(tries))
		return ParkFor(WithLast(reason, outbox.Reason{Detail: p.LastAnswer, Cause: p.LastCause}))
	case policy == repeatOwnCalls:
		return Action{Do: Send}
	case p.MadeBefore:
		return ParkFor(MadeBefore(t.Reason()))
	case p.LastReplayed:
		detail := "the service repeats a stored failure for this key: ask it whether it happened. If not, resolve it so, and a retry gets a new key; last: " + t.Detail
		return ParkFor(outbox.NewReason(detail, outbox.CauseUnknown, "kind", "stored_failure").Quoting(t.Reason()))
	case p.Age == outbox.AgeAwaitsClock && r.KeyTTL > 0:
		const detail = "sent before the machine restarted; waits for the clock to be synchronised, to prove that its key is still good"
		return ActionFor(AwaitClock, outbox.NewReason(detail, outbox.CauseWaits, "kind", "clock"))
	case r.remembers(p) && t.Failures < budget:
		return Action{Do: Send}
	case r.CanLookup:
		return Action{Do: Lookup}
	}
	return ParkFor(r.parkReason(t, budget))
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

// Unclear is the reason of a ticket whose answer needs a person.
func Unclear(answer outbox.Reason) outbox.Reason {
	return outbox.NewReason(answer.Detail, outbox.CauseUnknown, "kind", "unclear").Quoting(answer)
}

// MadeBefore is the reason of a ticket whose target says that its effect exists already.
func MadeBefore(last outbox.Reason) outbox.Reason {
	detail := "the service says that this was done before, and it is not known to be ours: look there, and resolve it; last: " + last.Detail
	return outbox.NewReason(detail, outbox.CauseMadeBefore).Quoting(last)
}

// parkReason tells the operator why the ticket is not sent again.
func (r Remote) parkReason(t outbox.Ticket, budget int64) outbox.Reason {
	switch {
	case r.KeyTTL == 0:
		return r.noKeysReason(t, t.Reason())
	case t.Failures >= budget:
		detail := fmt.Sprintf("gave up after %d answers that tell nothing: ask the service whether it happened", t.Failures)
		return WithLast(outbox.NewReason(detail, outbox.CauseUnknown, "kind", "answers", "times", fmt.Sprint(t.Failures)), t.Reason())
	}
	const detail = "it is not known whether it happened, and by now the service may have forgotten the key: ask it before it is sent again"
	return WithLast(outbox.NewReason(detail, outbox.CauseUnknown, "kind", "key_forgotten"), t.Reason())
}

// noKeysReason is the reason of a send in doubt at a target without a key-ttl. Where the settings are only silent, it says what to add.
func (r Remote) noKeysReason(t outbox.Ticket, last outbox.Reason) outbox.Reason {
	if !r.LacksKeyTTL() {
		const detail = "it is not known whether it happened, and the service honours no keys: ask it before it is sent again"
		return WithLast(outbox.NewReason(detail, outbox.CauseUnknown, "kind", "no_keys"), last)
	}
	detail := "It may have happened: ask the service, then use `comanda tickets resolve`. " +
		"For later sends, set " + r.KeyTTLSetting + " if it keeps keys that long"
	if last.Detail != "" {
		detail = last.Detail + ". " + detail
	}
	check := ""
	if outbox.IsOwnEffect(r.Name) {
		check = "comanda targets check " + r.Name
		detail += " (see `" + check + "`)"
	}
	// A step in doubt must be resolved. At the shop's targets, the confirmation would also release refunds that a limit holds.
	retry := ""
	if outbox.IsOwnEffect(r.Name) && !outbox.IsStepKey(t.Key) {
		retry = "comanda tickets retry --status review --effect-type " + r.Name + " --confirm 'send again'"
		detail += ". If it still has the keys of all tickets in review, run `" + retry + "`"
	}
	return outbox.NewReason(detail, outbox.CauseUnknown, "kind", "no_key_ttl", "setting", r.KeyTTLSetting, "check", check, "retry", retry).Quoting(last)
}

// WithLast adds the target's last answer to a reason, if there is one.
func WithLast(reason, last outbox.Reason) outbox.Reason {
	if last.Detail == "" {
		return reason
	}
	reason.Detail += "; last: "
	return FollowedBy(reason, last)
}

// FollowedBy ends a reason with the one that it quotes.
func FollowedBy(reason, last outbox.Reason) outbox.Reason {
	reason.Detail += last.Detail
	return reason.Quoting(last)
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
