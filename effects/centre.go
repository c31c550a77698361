package effects

import (
	"encoding/json"
	"net/http"

	"comanda/store"
)

// weighCentre classifies a centre's answer. Only one that names the report's key is a success, and none ends the ticket
// otherwise: the centre's refusal pauses the target, and anything else counts as being offline.
func weighCentre(a *answer, l store.Letter) store.Reply {
	r := store.Reply{Evidence: store.Unknown, Status: a.status, Detail: a.says()}
	var said store.ReportAnswer
	switch {
	case a.ok() && json.Unmarshal(a.body, &said) == nil && said.Receipt() != "" && said.Key == scalar(object(l.Body)["effect_key"]):
		r.Evidence, r.Receipt = store.Happened, said.Receipt()
	case a.isJSON() && a.status >= 400 && a.status < 500 && a.status != http.StatusTooManyRequests && a.text("type") != "/problems/bad-json":
		r.Evidence = store.Denied
	case a.ok():
		r.Unreachable, r.Detail = true, r.Detail+": this is no answer of a centre, so check its url"
	default:
		r.Unreachable = true
	}
	return r
}
