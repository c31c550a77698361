//go:build integration

package simulation

import (
	"encoding/json"
	"net/http"
)

// pager is the owner's telephone, which gets the program's alerts.
type pager struct {
	*service
	ringing map[string]bool // by cause: its last message was not that it is over
}

func (p *pager) open(w *world) {
	p.ringing = map[string]bool{}
	p.service = w.add(&service{name: "pager", mishaps: plainMishaps, answer: func(_ *http.Request, body []byte, m mishap) reply {
		var alert struct{ Cause, State string }
		if m != "" || json.Unmarshal(body, &alert) != nil {
			return reply{status: http.StatusBadRequest, mishap: m}
		}
		p.ringing[alert.Cause] = alert.State != "over"
		w.counts.add("alert: " + alert.State)
		return ok(object{})
	}})
}
