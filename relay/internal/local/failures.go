package local

import (
	"fmt"

	"comanda/schema/translate"
	"comanda/store/outbox"
)

// failure is an error that the relay has found in a local effect, with the cause that its ticket gets.
type failure outbox.Reason

func (f failure) Error() string { return f.Detail }

// reasonOf is the reason of a ticket whose local effect has ended with err. Any other error than a failure is the effect's own words.
func reasonOf(err error) outbox.Reason {
	if f, isOurs := err.(failure); isOurs {
		return outbox.Reason(f)
	}
	text := translate.Text(err)
	return outbox.NewReason(text, outbox.CauseEffectFailed, "kind", "error", "answer", text)
}

var (
	errTooSlow    = failure(outbox.NewReason("it took longer than its lease", outbox.CauseEffectFailed, "kind", "too_slow"))
	errSentBefore = failure(outbox.NewReason("sent to an address that is no longer configured, and what may have happened there is not simulated: ask there, and resolve it",
		outbox.CauseEffectFailed, "kind", "sent_before"))
	errStepNotSimulated = failure(outbox.NewReason("its effect was made local, and a step of a run is never simulated: set the effect up and retry it, or cancel the run",
		outbox.CauseEffectFailed, "kind", "step_not_simulated"))
)

func errUnknownType(name string) error {
	return failure(outbox.NewReason(fmt.Sprintf("no effect of this program carries out %q", name), outbox.CauseEffectFailed, "kind", "unknown_type", "type", name))
}

func errPanicked(p any) error {
	return failure(outbox.NewReason(fmt.Sprintf("the effect panicked: %v", p), outbox.CauseEffectFailed, "kind", "panicked", "error", fmt.Sprint(p)))
}
