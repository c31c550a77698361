package effects

import (
	"encoding/json"
	"net/http"

	"comanda/store/centre"
	"comanda/store/outbox"
)

// weighCentre classifies a centre's answer. Only one that names the report's key is a success, and none ends the ticket
// otherwise: the centre's refusal pauses the target, and anything else counts as being offline.
func weighCentre(a *answer, request outbox.Request) outbox.Reply {
	r := outbox.Reply{Evidence: outbox.Unknown, Status: a.status}.Saying(a.reason())
	receipt := centreReceipt(a, request)
	switch {
	case receipt != "":
		r.Evidence = outbox.Happened
		r.Receipt = receipt
	case centreRefuses(a):
		r.Evidence = outbox.Denied
	case a.ok():
		r.Unreachable = true
		r = r.Saying(after(r.Reason(), remarkNoCentre))
	default:
		r.Unreachable = true
	}
	return r
}

// centreReceipt is the receipt that a centre has given for this very report, or "".
func centreReceipt(a *answer, request outbox.Request) string {
	if !a.ok() {
		return ""
	}
	var said centre.ReportAnswer
	if err := json.Unmarshal(a.body, &said); err != nil {
		return ""
	}
	if said.Key != scalar(object(request.Body)["effect_key"]) {
		return ""
	}
	return said.Receipt()
}

// centreRefuses reports whether the centre itself has said no, and would say so again.
func centreRefuses(a *answer) bool {
	clientError := a.status >= 400 && a.status < 500
	// A report is always JSON, so one that was not has been damaged on the way.
	mayPass := a.status == http.StatusTooManyRequests || a.text("type") == "/problems/bad-json"
	return a.isObject() && clientError && !mayPass
}
