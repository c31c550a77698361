package effects

import "comanda/store/outbox"

// obeyShouldRetry corrects the reply to a send by Stripe's header Stripe-Should-Retry: docs.stripe.com/error-low-level.
// A rate limit or a refused key waits whatever the header says, since time or another key ends those.
func (t *Target) obeyShouldRetry(a *answer, r outbox.Reply) outbox.Reply {
	switch a.header.Get("Stripe-Should-Retry") {
	case "true":
		isPassingRejection := r.Evidence == outbox.Rejected && !a.ok() && !a.replayed // a stored one would come again
		if isPassingRejection {
			return withEvidence(r, outbox.NotYet, r.Receipt)
		}
	case "false":
		isLastingError := r.Evidence == outbox.Unknown && a.status >= 500
		if isLastingError && !t.atLeastOnce() { // the send stays in doubt, and is looked up or goes to review
			r.Final = true
		}
	}
	return r
}
