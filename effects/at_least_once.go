package effects

import (
	"net/http"

	"comanda/store/outbox"
)

// atLeastOnce reports whether the target has that delivery mode. Refunds and stock never have it.
func (t *Target) atLeastOnce() bool {
	return t.conf.Delivery == outbox.AtLeastOnce && outbox.IsOwnEffect(t.conf.Name)
}

// refusesSignature reports whether a response counts as a 403. Receivers of Standard Webhooks answer a wrong secret with
// 400, and taken as a final refusal that would kill every ticket until the secret is fixed.
func (t *Target) refusesSignature(a *answer) bool {
	return a.status == http.StatusBadRequest && t.atLeastOnce() && t.conf.Sign != nil
}

// weighAtLeastOnce classifies a response by its status, and by a refusal in its body. Where the default mode would ask a person,
// the outcome is unknown here, so the relay sends again within the retry budget.
func (t *Target) weighAtLeastOnce(a *answer, request outbox.Request) outbox.Reply {
	r := t.weighStatus(a)
	var judged bool
	if t.conf.ReadOnly {
		r, judged = t.weighRead(a, request, r)
	}
	if a.ok() && !judged {
		if !a.isObject() { // such a body is no fault, so the story does not call it one
			r = r.Saying(outbox.Reason{Detail: a.statusLine()})
		}
		r = t.statement(a, plainTicket).reply(r, outbox.Happened)
		r.Caveats = t.refusal(a, request)
	}
	if !a.hasDialectReason {
		r = a.withBeginning(r)
	}

	// The address names a resource of this ticket, which may not exist yet. The service itself is fine.
	missingResource := request.Own && a.status == http.StatusNotFound && r.Evidence == outbox.NoPlace
	if missingResource || r.Evidence == outbox.Doubtful {
		r.Evidence = outbox.Unknown
		r.Unreachable = false
	}
	if a.replayed {
		r = asStored(r)
		// A stored response is what a repeat under the same key should get. It neither raises a doubt nor spends the key.
		r.Replayed = false
		r.Final = r.Evidence == outbox.Rejected
	}
	return r
}

// weighRead corrects the reply r to a GET, and returns false if its status decides. A GET is sent for its body, so one that
// breaks off is repeated. So is one that the settings call pending.
func (t *Target) weighRead(a *answer, request outbox.Request, r outbox.Reply) (outbox.Reply, bool) {
	r, judged := t.weighVerdict(a, request.Key, r)
	if r.Evidence == outbox.Accepted {
		r.Evidence = outbox.Unknown
	}
	brokeOff := !a.isWhole() && !a.tooLong
	escapesAnswer := t.hasAnswer() && !a.readable()
	return r, judged || brokeOff || escapesAnswer
}
