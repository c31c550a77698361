package rules

import (
	"time"

	"comanda/store/outbox"
)

// Remote is the part of config.Remote that the rules know. Its fields are documented there.
type Remote struct {
	Name, Address, KeyTTLSetting string
	Timeout, KeyTTL, LookupGrace time.Duration
	RetryBase, RetryMax          time.Duration
	RetryBudget                  int

	CanLookup, CanFollow, CanList, Transactional, IsTyped bool
	outbox.EffectPolicy
}

// LacksKeyTTL reports whether the target's sends in doubt go to review only because its settings say nothing about keys.
func (r Remote) LacksKeyTTL() bool {
	return r.KeyTTLSetting != "" && !r.CanLookup && !r.IsAtLeastOnce()
}

// InCode reports whether the target is a function. It is called again under the same key however old that is, and its
// refusal is final whatever came before.
func (r Remote) InCode() bool { return r.Address == outbox.InCode }

// Repeatable reports whether the target takes a request again without harm, at any time and under any key.
func (r Remote) Repeatable() bool { return r.Name == outbox.Centre }

// CanBeAsked reports whether the target has a lookup or a list.
func (r Remote) CanBeAsked() bool { return r.CanLookup || r.CanList }

// KeyBudget is how many keys of a ticket the relay retires by itself.
const KeyBudget = 5

// NotSentAgain begins the sentence for a ticket that is held back, and has an unknown send. The reason follows.
const NotSentAgain = "it may have gone out, so ask the service whether it happened. It is not sent again, since "

// Undecodable is the reason of a ticket whose payload was refused, or whose request could not be built.
func Undecodable(complaint string) outbox.Reason {
	return outbox.NewReason(complaint, outbox.CauseEffectFailed, "kind", "undecodable", "answer", complaint)
}
