package effects

import (
	"net/http"

	"comanda/store/outbox"
)

// bodyCaveats are the caveats in the body of an exactly-once success, whether that answers a send or a lookup.
func (t *Target) bodyCaveats(a *answer, request outbox.Request, of role) []outbox.Caveat {
	all := t.nestedFailure(a, request, of)
	if of == forwardStep {
		all = append(all, t.envelopeCaveats(a, request)...)
	}
	return all
}

// onlyAccepted is the caveat of a success that may only say that the service has taken the request, or nil.
func (t *Target) onlyAccepted(a *answer, s statement) []outbox.Caveat {
	settingsDecide := !t.conf.Assumes202 || t.statusDecides() || s.taught
	if settingsDecide || (a.status != http.StatusAccepted && !s.saysQueued()) {
		return nil
	}
	response := outbox.Reason{Detail: a.statusLine()}
	if s.saysQueued() {
		response = after(response, s.but())
	}
	return t.caveat(outbox.OnlyAccepted, outbox.Doubtful, after(response, t.remarkOnlyAccepted()))
}

func (s statement) saysQueued() bool {
	return s.state == stateReceived && bare(s.because.word) != "created"
}

// caveat returns a list of one.
func (t *Target) caveat(kind outbox.CaveatKind, e outbox.Evidence, reason outbox.Reason) []outbox.Caveat {
	return []outbox.Caveat{{Kind: kind, Evidence: e, Reason: reason.Hiding(t.redact)}}
}
